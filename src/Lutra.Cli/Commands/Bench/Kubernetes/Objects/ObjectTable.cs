namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>The state of one index. Revision 0: it has no object; with a version above 0, that generation was deleted.</summary>
internal readonly record struct ObjectState(long Revision, int Generation, int Version)
{
    public bool Exists => Revision != 0;
}

/// <summary>
/// What somebody knows about the objects of a kind, with a digest for comparing it. Different indexes may be set concurrently.
/// </summary>
internal sealed class ObjectTable
{
    private readonly ObjectState[]? states;
    private long digest;

    /// <param name="keepsStates">If false, only the digest is kept, and each index may be set once.</param>
    public ObjectTable(ObjectKind kind, bool keepsStates)
    {
        Kind = kind;
        states = keepsStates ? new ObjectState[kind.Count] : null;
    }

    public ObjectKind Kind { get; }

    public long Digest => Interlocked.Read(ref digest);

    public ObjectState this[int index]
    {
        get => states?[index] ?? default;
        set
        {
            Interlocked.Add(ref digest, HashOf(index, value) - HashOf(index, this[index]));
            states?[index] = value;
        }
    }

    /// <summary>A copy for a watch. It has states only if they can change.</summary>
    public ObjectTable Copy()
    {
        var copy = new ObjectTable(Kind, Kind.IsWritten) { digest = Digest };
        if (copy.states is not null)
            states!.CopyTo(copy.states, 0);
        return copy;
    }

    private static long HashOf(int index, ObjectState state) =>
        state.Exists ? (long)ObjectId.Mix(ObjectId.Mix(new ObjectId(index, state.Generation).Hash + (ulong)state.Revision) + (ulong)state.Version) : 0;
}
