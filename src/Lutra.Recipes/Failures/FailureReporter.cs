using Lutra.Abstractions.Threading;

namespace Lutra.Recipes.Failures;

/// <summary>
/// Tells the user when one piece of work, such as a view or a job, keeps failing, and when it succeeds again. The work consists of retry
/// loops, each with its <see cref="Attempts"/>, which decide when a failure has lasted. The work counts as failing while any loop does.
/// So an outage that breaks both the watch and the reads of a view makes one report, and its end another. Thread-safe.
/// </summary>
/// <param name="failing">The sentence that precedes the cause in a report.</param>
/// <param name="recovered">The report of the end.</param>
/// <param name="log">Null: that of the client.</param>
internal sealed class FailureReporter(ClientFailures client, string failing, string recovered, Action<LutraFailureReport>? log = null)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Attempts, Exception> causes = [];
    private Task delivery = Task.CompletedTask;

    /// <summary>Begins to track a retry loop.</summary>
    public Attempts Track() => new(this, client.Time);

    /// <summary>Records the latest cause of a loop whose failure has lasted.</summary>
    /// <param name="isRefusal">
    /// Each different refusal is reported, because each needs its own remedy. The cause of an outage varies from one attempt to the next.
    /// </param>
    public void Add(Attempts loop, Exception cause, bool isRefusal)
    {
        lock (gate)
        {
            var isNews = causes.Count == 0 || (isRefusal && causes.Values.All(known => known.Message != cause.Message));
            causes[loop] = cause;
            client.Set(this, MessageOf(cause));
            if (isNews)
                Deliver(new LutraFailureReport(MessageOf(cause), cause));
        }
    }

    /// <param name="hasSucceeded">False if the loop has merely ended, which is no recovery.</param>
    public void Remove(Attempts loop, bool hasSucceeded)
    {
        lock (gate)
        {
            causes.Remove(loop);
            if (causes.Values.FirstOrDefault() is { } remaining)
            {
                client.Set(this, MessageOf(remaining));
                return;
            }

            client.Remove(this);
            if (hasSucceeded)
                Deliver(new LutraFailureReport(recovered, Cause: null));
        }
    }

    // The exception of an outage tells only of the last server that was tried, which may be the one that is merely down.
    private string MessageOf(Exception cause) =>
        $"{failing} {(cause is LutraException { IsOutage: true } && client.Remote?.Fault is { } fault ? fault : cause.Message)}";

    // Reports keep their order, and run apart from the loops, so that a log that blocks or throws cannot stop the work.
    private void Deliver(LutraFailureReport report) =>
        delivery = delivery.ContinueWith(_ => Boundary.Unowned.Run(() => (log ?? client.Log)(report)), TaskScheduler.Default);
}
