using Lutra.Cli.Output;

namespace Lutra.Cli.Revisions;

/// <summary>Counts the actions of one pass over a revision, and describes them.</summary>
internal sealed class UndoTally
{
    private readonly long[] counts = new long[Enum.GetValues<UndoAction>().Length];

    public long Pages { get; set; }

    public long Keys => counts.Sum();

    public long Writes => this[UndoAction.Restore] + this[UndoAction.RestoreWithoutLease] + this[UndoAction.Delete];

    public long Skipped => this[UndoAction.ChangedSince] + this[UndoAction.LeaseEnded];

    public bool IsAtomic => Pages == 1 && Keys <= LutraLimits.TransactionOperationsMax;

    public long this[UndoAction action] => counts[(int)action];

    public void Add(UndoAction action) => counts[(int)action]++;

    public static string Line(KeyUndo undo)
    {
        var key = ResultWriter.Text(undo.Change.Key.Span);
        return undo switch
        {
            { Action: UndoAction.Restore, Change.Previous: { } previous } => $"  restore  {key}  {ChangeText.Short(previous)}",
            { Action: UndoAction.RestoreWithoutLease, Change.Previous: { } previous } => $"  restore  {key}  {ChangeText.Short(previous)}  (without its lease)",
            { Action: UndoAction.Delete } => $"  delete   {key}",
            { Action: UndoAction.AlreadyUndone } => $"  keep     {key}  (already as before)",
            { Action: UndoAction.ChangedSince } => $"  refuse   {key}  (changed since)",
            _ => $"  skip     {key}  (its lease has ended)",
        };
    }

    /// <param name="isDone">False for a plan.</param>
    public IEnumerable<string> Summary(bool isDone)
    {
        foreach (var action in Enum.GetValues<UndoAction>().Where(action => this[action] > 0))
        {
            var keys = Plural.Of(this[action], "key");
            yield return action switch
            {
                UndoAction.Restore => $"{Verb("Restored", "restore")} {keys}.",
                UndoAction.RestoreWithoutLease => $"{Verb("Restored", "restore")} {keys} whose lease has ended, without a lease and so without expiry.",
                UndoAction.Delete => $"{Verb("Deleted", "delete")} {keys} that the revision created.",
                UndoAction.AlreadyUndone => $"{keys} {(this[action] == 1 ? "is" : "are")} already as before the revision.",
                UndoAction.ChangedSince => $"{Verb("Refused", "refuse")} {keys} that changed since.",
                _ => $"{Verb("Skipped", "skip")} {keys} whose lease has ended. --drop-ended-leases restores such keys without a lease.",
            };
        }

        string Verb(string done, string planned) => isDone ? done : $"Would {planned}";
    }
}
