using System.ComponentModel;

namespace Lutra.Raft;

/// <summary>
/// The coverage points hit on one thread from <see cref="Begin"/> to <see cref="End"/>. A run of the simulator has one thread.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MarkSheet
{
    [ThreadStatic]
    private static MarkSheet? ofThisThread;

    // Only for lookups, because its order differs between runs.
    private readonly HashSet<Mark> hit = new(ReferenceEqualityComparer.Instance);

    private MarkSheet()
    {
    }

    internal static MarkSheet? OfThisThread => ofThisThread;

    public static MarkSheet Begin() => ofThisThread = new MarkSheet();

    public static void End() => ofThisThread = null;

    public bool Has(Mark mark) => hit.Contains(mark);

    internal void Add(Mark mark) => hit.Add(mark);
}
