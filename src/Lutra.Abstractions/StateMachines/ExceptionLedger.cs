namespace Lutra.StateMachines;

/// <summary>
/// The exceptions that commands have thrown in this copy since the last snapshot. Each is unsettled until its writer confirms it, or
/// reports on its batch without it, which refutes it. Not thread-safe.
/// </summary>
internal sealed class ExceptionLedger
{
    // In the order of the log.
    private readonly List<Unsettled> unsettled = [];
    private readonly HashSet<Type> ownTypes = [];
    private readonly HashSet<Type> confirmedTypes = [];
    private SuspectException? lastRefuted;

    /// <inheritdoc cref="Standing.Suspect"/>
    public SuspectException? Suspect => lastRefuted ?? unsettled.Find(batch => !batch.IsRoutine)?.Suspect;

    /// <summary>Takes an exception that a caller of this process has got.</summary>
    public void AddOwn(Exception thrown) => ownTypes.Add(thrown.GetType());

    public void Add(AppliedBatch batch, Dictionary<long, Exception> exceptions)
    {
        var isRoutine = exceptions.Values.All(thrown => ownTypes.Contains(thrown.GetType()) && confirmedTypes.Contains(thrown.GetType()));
        unsettled.Add(new(batch.Writer, batch.Position, batch.Revision, exceptions, isRoutine));
    }

    /// <returns>False if the command did not throw here.</returns>
    public bool TryConfirm(long commandId)
    {
        var batch = unsettled.Find(batch => batch.Position == LogNote.PositionOf(commandId));
        if (batch is null || !batch.Exceptions.Remove(commandId, out var thrown))
            return false;
        confirmedTypes.Add(thrown.GetType());
        if (batch.Exceptions.Count == 0)
            unsettled.Remove(batch);
        return true;
    }

    /// <summary>Refutes a writer's remaining exceptions up to a position.</summary>
    public void Settle(string writer, long through)
    {
        foreach (var batch in unsettled.FindAll(batch => batch.Writer == writer && batch.Position <= through))
        {
            unsettled.Remove(batch);
            if (lastRefuted is null || lastRefuted.Position < batch.Position)
                lastRefuted = batch.Suspect with { IsRefuted = true };
        }
    }

    public void Trim(long through)
    {
        unsettled.RemoveAll(batch => batch.Position <= through);
        if (lastRefuted?.Position <= through)
            lastRefuted = null;
    }

    /// <param name="Exceptions">Those that the writer has not confirmed; never empty.</param>
    /// <param name="IsRoutine">
    /// Whether callers of both this process and another have got exceptions of these types. They then count as deliberate until they are
    /// refuted, because otherwise every kill in a busy service would leave the survivors in doubt.
    /// </param>
    private sealed record Unsettled(string Writer, long Position, Revision Revision, Dictionary<long, Exception> Exceptions, bool IsRoutine)
    {
        public SuspectException Suspect => new(Position, Revision, Exceptions.Values.First());
    }
}
