using Lutra.Abstractions.History;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Counts the actions of one pass of an undo or a revert, and describes them.</summary>
internal sealed class RevertTally(bool isRevert)
{
    private readonly long[] counts = new long[Enum.GetValues<UndoAction>().Length];
    private readonly SortedSet<string> machinesLeftOut = new(StringComparer.Ordinal);
    private string? machineRestored;
    private long machineKeys;
    private long detached;
    private long leased;
    private long records;

    // The owned keys that the user expects back: all those of an undo, and those of a revert that were permanent data.
    private long missed;

    public long Pages { get; set; }

    public long Keys => counts.Sum() + machineKeys + leased + records;

    public long Writes =>
        this[UndoAction.Restore] + this[UndoAction.RestoreWithoutLease] + this[UndoAction.Delete] + (machineRestored is null ? 0 : 1);

    public ExitCode ExitCode => this[UndoAction.ChangedSince] + this[UndoAction.LeaseEnded] + machinesLeftOut.Count + missed > 0
        ? ExitCode.CompareFailed
        : ExitCode.Ok;

    public bool IsAtomic => Pages == 1;

    public string? LeaseWarning => detached == 0 ? null
        : $"Warning: this takes {Plural.Of(detached, "key")} away from a lease.";

    public long this[UndoAction action] => counts[(int)action];

    public long CountLike(KeyRevert revert) => revert.StateMachine is not null ? machineKeys : OwnerOf(revert) switch
    {
        null => this[revert.Action],
        KeyOwner.Service => records,
        _ => leased,
    };

    public void Add(KeyRevert revert)
    {
        if (revert.StateMachine is { } machine)
        {
            machineKeys++;
            if (revert.Action == UndoAction.Restore)
                machineRestored = machine;
            else
                machinesLeftOut.Add(machine);
            return;
        }

        var (before, after) = revert.Difference;
        if (OwnerOf(revert) is { } owner)
        {
            (owner == KeyOwner.Service ? ref records : ref leased)++;
            missed += !isRevert || (owner != KeyOwner.Service && before is { Lease: 0 }) ? 1 : 0;
            return;
        }

        counts[(int)revert.Action]++;
        var isWrite = revert.Action is UndoAction.Restore or UndoAction.RestoreWithoutLease or UndoAction.Delete;
        detached += isWrite && after is { Lease: not 0 } && after.Lease != before?.Lease ? 1 : 0;
    }

    public string Line(KeyRevert revert, bool showsValue, string? maskedName)
    {
        var (key, (before, after)) = (ResultWriter.Text(revert.Difference.Key.Span), revert.Difference);
        var value = showsValue && before is not null ? $"  {ChangeText.Short(before, maskedName)}" : "";
        return revert.Action switch
        {
            UndoAction.Restore when revert.StateMachine is { } machine => $"  restore  {ResultWriter.Text(machine)}  (a state machine)",
            _ when revert.StateMachine is not null => $"  skip     {key}  (part of a state machine)",
            _ when OwnerOf(revert) == KeyOwner.Service => $"  skip     {key}  (the record of a service)",
            _ when OwnerOf(revert) is not null => $"  skip     {key}  (belongs to the owner of its lease)",
            UndoAction.Restore when before is not null => $"  restore  {key}{value}{ChangeText.LeaseNote(before)}",
            UndoAction.RestoreWithoutLease when before is not null => $"  restore  {key}{value}  (without its lease)",
            UndoAction.Delete => $"  delete   {key}{ChangeText.LeaseNote(after)}",
            UndoAction.AlreadyUndone => $"  keep     {key}  (already as before)",
            UndoAction.ChangedSince => $"  refuse   {key}  (changed since)",
            _ => $"  skip     {key}  (its lease has ended)",
        };
    }

    /// <param name="isDone">False for a plan.</param>
    public IEnumerable<string> Summary(ReversalWords words, Func<string, string> adviceForMachine, bool isDone)
    {
        foreach (var action in Enum.GetValues<UndoAction>().Where(action => this[action] > 0))
        {
            var keys = Plural.Of(this[action], "key");
            yield return action switch
            {
                UndoAction.Restore => $"{Verb("Restored", "restore")} {keys}.",
                UndoAction.RestoreWithoutLease =>
                    $"{Verb("Restored", "restore")} {keys} whose lease has ended, without a lease and so without expiry.",
                UndoAction.Delete => $"{Verb("Deleted", "delete")} {keys} {words.Created}.",
                UndoAction.AlreadyUndone => $"{keys} {(this[action] == 1 ? "is" : "are")} already {words.Unchanged}.",
                UndoAction.ChangedSince => $"{Verb("Refused", "refuse")} {keys} that changed since.",
                _ => $"{Verb("Skipped", "skip")} {keys} whose lease has ended. --drop-ended-leases restores such keys without a lease.",
            };
        }

        if (leased > 0)
        {
            var kinds = isRevert ? "with a lease alone, such as locks and registrations" : "of locks alone";
            yield return $"{Verb("Left", "leave")} {Plural.Of(leased, "key")} {kinds}.";
        }

        if (records > 0)
        {
            yield return $"{Verb("Left", "leave")} {Plural.Of(records, "record")} of services alone. Only a missing record is restored, "
                + "so to take one back, delete it first.";
        }

        if (machineRestored is { } restored)
            yield return $"{Verb("Took", "take")} back the state machine '{ResultWriter.Text(restored)}', dropping all later commands.";
        foreach (var machine in machinesLeftOut)
            yield return $"{Verb("Left", "leave")} out the state machine '{ResultWriter.Text(machine)}'. {adviceForMachine(machine)}";

        string Verb(string done, string planned) => isDone ? done : $"Would {planned}";
    }

    private KeyOwner? OwnerOf(KeyRevert revert) =>
        revert.Action == UndoAction.ChangedSince ? RevertStep.OwnerOf(revert.Difference, isRevert) : null;
}
