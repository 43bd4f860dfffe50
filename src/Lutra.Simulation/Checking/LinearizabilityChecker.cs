namespace Lutra.Simulation.Checking;

/// <summary>
/// Searches for an order of a history that a <see cref="RegisterModel"/> could have produced (Wing and Gong, "Testing and Verifying
/// Concurrent Objects"). It remembers which sets of operations led to which states (Lowe, "Testing for Linearizability"), so that it
/// searches nothing twice.
/// </summary>
/// <param name="stepsMax">The search gives up after this many operations.</param>
internal sealed class LinearizabilityChecker(long stepsMax = 50_000_000)
{
    public Verdict Check(IReadOnlyList<TimedOperation> history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var events = new HistoryEvents(history);
        var known = history.Count(operation => !operation.IsUnknown);
        var done = new OperationSet(history.Count);
        var visited = new HashSet<(OperationSet Done, RegisterState State)>();
        var path = new Stack<(int Operation, RegisterState Before)>();
        var state = RegisterModel.Initial;
        var doneKnown = 0;
        int[] longest = [];
        int? unexplained = null;
        var steps = 0L;
        for (var at = events.First; doneKnown < known;)
        {
            if (at is { IsCall: true } call)
            {
                if (++steps > stepsMax)
                    return new Verdict(VerdictKind.Undecided, longest, null);
                var operation = history[call.Operation];
                if (RegisterModel.TryApply(state, operation.Operation, operation.IsUnknown, out var next)
                    && visited.Add((done.With(call.Operation), next)))
                {
                    path.Push((call.Operation, state));
                    done = done.With(call.Operation);
                    state = next;
                    doneKnown += operation.IsUnknown ? 0 : 1;
                    events.TakeOut(call.Operation);
                    at = events.First;
                }
                else
                {
                    at = call.Next;
                }

                continue;
            }

            // The response of an operation that was not ordered yet, or the end. Every later operation must be ordered after that one.
            if (path.Count >= longest.Length && at is not null)
                (longest, unexplained) = ([.. path.Reverse().Select(step => step.Operation)], at.Operation);
            if (!path.TryPop(out var last))
                return new Verdict(VerdictKind.NotLinearizable, longest, unexplained);
            state = last.Before;
            done = done.Without(last.Operation);
            doneKnown -= history[last.Operation].IsUnknown ? 0 : 1;
            at = events.PutBack(last.Operation).Next;
        }

        return new Verdict(VerdictKind.Linearizable, [.. path.Reverse().Select(step => step.Operation)], null);
    }
}
