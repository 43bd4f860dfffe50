using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>
/// Checks the events of one watch and applies them to a table. Each event must continue its key's history exactly, so a missing event is
/// noticed at the key's next one; the table's digest reveals the rest. Not thread-safe.
/// </summary>
/// <param name="table">The objects at <paramref name="revision"/>.</param>
internal sealed class EventCheck(ObjectTable table, long revision)
{
    private readonly ObjectKind kind = table.Kind;

    /// <summary>The store has said that all events up to this revision were sent.</summary>
    public long Revision { get; private set; } = revision;

    public long Digest => table.Digest;

    public void Progress(long reached) => Revision = Math.Max(Revision, reached);

    /// <summary>Returns what is wrong with the event, or null.</summary>
    public string? Apply(in KeyEvent change)
    {
        var key = change.Current;
        var fault = kind.TryParse(key.Key.Span, out var id) && id.Index < kind.Count && kind.IsWritten ? Apply(change, id) : "is for a key that the benchmark did not write";
        return fault is null ? null : $"{key.Name}: the event of revision {key.ModRevision} {fault}";
    }

    private string? Apply(in KeyEvent change, ObjectId id)
    {
        var (key, isDeletion, state) = (change.Current, change.IsDeletion, table[id.Index]);

        // Every write has a revision of its own.
        var fault = key.ModRevision == state.Revision ? "came twice"
            : key.ModRevision <= Revision ? $"came after revision {Revision}"
            : isDeletion || key.Version != 1 ? FaultOfChange(change, id, state)
            : FaultOfCreation(change, id, state);
        if (fault is null && !isDeletion && !kind.IsValue(key.Value.Span, id, key.Version))
            fault = "has a wrong value";
        if (key.ModRevision > state.Revision)
            table[id.Index] = isDeletion ? new ObjectState(0, (int)id.Generation, Math.Max(1, state.Version)) : new ObjectState(key.ModRevision, (int)id.Generation, (int)key.Version);
        Progress(key.ModRevision);
        return fault;
    }

    private static string? FaultOfCreation(in KeyEvent change, ObjectId id, ObjectState state) =>
        state.Exists || (state.Version > 0 && id.Generation != state.Generation + 1) ? "follows a missing deletion"
        : change.Previous is not null ? "creates the key, but has a prev_kv"
        : change.Current.CreateRevision != change.Current.ModRevision ? "has a wrong create_revision"
        : null;

    private string? FaultOfChange(in KeyEvent change, ObjectId id, ObjectState state) =>
        change.Previous is not { } previous ? "has no prev_kv"
        : !state.Exists || id.Generation != state.Generation ? "follows a missing creation"
        : previous.ModRevision > state.Revision && previous.ModRevision < change.Current.ModRevision ? $"follows a missing event of revision {previous.ModRevision}"
        : previous.ModRevision != state.Revision || previous.Version != state.Version || !previous.Key.Span.SequenceEqual(change.Current.Key.Span)
            || !kind.IsValue(previous.Value.Span, id, state.Version) ? "has a wrong prev_kv"
        : !change.IsDeletion && (change.Current.Version != state.Version + 1 || change.Current.CreateRevision != previous.CreateRevision) ? "has a wrong version or create_revision"
        : null;
}
