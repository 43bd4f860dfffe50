namespace Lutra.Keyspace.Reads;

/// <summary>A position in the history of changes.</summary>
/// <param name="Sub">The number of changes of <paramref name="Revision"/> before it.</param>
internal readonly record struct ChangePosition(long Revision, uint Sub = 0)
{
    public ChangePosition Next => new(Revision, Sub + 1);

    public bool IsBefore(ChangePosition other) => Revision < other.Revision || (Revision == other.Revision && Sub < other.Sub);
}
