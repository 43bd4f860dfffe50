using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>The point in history that a read sees. Within a transaction, that includes only the first changes of its revision.</summary>
/// <param name="Changes">The number of visible changes of <paramref name="Revision"/>.</param>
internal readonly record struct ReadPoint(long Revision, uint Changes = uint.MaxValue)
{
    /// <summary>The budget of looking up a version by its key; see <see cref="LiveKeyCursor.Budget"/>.</summary>
    public const int LookupCost = 8;

    public bool IsWholeRevision => Changes == uint.MaxValue;

    /// <summary>The newest revision whose changes are all visible.</summary>
    public long WholeRevision => IsWholeRevision ? Revision : Revision - 1;

    /// <summary>Whether the version comes later. A revision changes a key at most once, so the previous revision has the visible one.</summary>
    public bool Hides(in KeyVersion version) => version.ModRevision == Revision && version.Sub >= Changes;

    /// <summary>The version of a key that is live at this point; null if none is.</summary>
    public KeyVersion? Find(TableView view, ReadOnlySpan<byte> tableKey, ValuePart part, ref long budget)
    {
        var found = FindAt(view, tableKey, part, Revision);
        if (found is { } later && Hides(later))
            found = FindAt(view, tableKey, part, Revision - 1);
        budget -= LookupCost + ((found?.ValueBytes ?? 0) / LiveKeyCursor.BytesPerCost);
        return found is { IsTombstone: false } ? found : null;
    }

    private static KeyVersion? FindAt(TableView view, ReadOnlySpan<byte> tableKey, ValuePart part, long revision) =>
        view.TryGet(tableKey, (ulong)revision, part, out var version, out var bytes) ? KeyVersion.Read(version, bytes, part) : null;
}
