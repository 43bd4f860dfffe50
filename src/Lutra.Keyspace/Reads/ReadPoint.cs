namespace Lutra.Keyspace;

/// <summary>The point in history that a read sees. Within a transaction, that includes only the first changes of its revision.</summary>
/// <param name="Changes">The number of visible changes of <paramref name="Revision"/>.</param>
internal readonly record struct ReadPoint(long Revision, uint Changes = uint.MaxValue)
{
    public bool IsWholeRevision => Changes == uint.MaxValue;

    /// <summary>The newest revision whose changes are all visible.</summary>
    public long WholeRevision => IsWholeRevision ? Revision : Revision - 1;

    /// <summary>Whether the version comes later. A revision changes a key at most once, so the previous revision has the visible one.</summary>
    public bool Hides(in KeyVersion version) => version.ModRevision == Revision && version.Sub >= Changes;
}
