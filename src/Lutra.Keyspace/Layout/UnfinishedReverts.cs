using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>An undo or a revert of several pages.</summary>
/// <param name="Revision">The oldest revision that it reads.</param>
/// <param name="RangeHash">Tells reverts of different keys apart.</param>
internal readonly record struct RevertId(long Revision, ulong RangeHash);

/// <summary>
/// The undos and reverts that have begun and not ended. Their own writes turn data into history, which would push out the history that they
/// read. So for the size limit and a lack of room, all that they need is as young as their last write. Immutable.
/// </summary>
/// <param name="Ids">The one that was continued last comes last. None is before the compacted revision.</param>
/// <param name="LastRevision">The store's revision when one of them last went on.</param>
internal sealed record UnfinishedReverts(RevertId[] Ids, long LastRevision)
{
    public static readonly UnfinishedReverts None = new([], 0);

    private const int CountMax = 16;

    /// <summary>How far an automatic compaction may go if its limit asks for <paramref name="revision"/>.</summary>
    public long Limit(long revision) =>
        Ids.Length == 0 || revision > LastRevision ? revision : Math.Min(revision, Ids.Min(static id => id.Revision));

    public UnfinishedReverts With(RevertId added, long revision) =>
        new([.. Ids.Where(id => id != added).TakeLast(CountMax - 1), added], revision);

    public UnfinishedReverts Without(Predicate<RevertId> hasEnded) =>
        Array.FindAll(Ids, id => !hasEnded(id)) is [_, ..] rest ? this with { Ids = rest } : None;

    public UnfinishedReverts WrittenAt(long revision) => Ids.Length == 0 ? this : this with { LastRevision = revision };

    public void Write(ByteWriter target)
    {
        target.Varint(LastRevision);
        target.Varint((long)Ids.Length);
        foreach (var id in Ids)
        {
            target.Varint(id.Revision);
            target.UInt64(id.RangeHash);
        }
    }

    public static UnfinishedReverts Read(ref ByteReader source)
    {
        var (lastRevision, count) = (source.VarintSigned(), source.Varint());
        var ids = count <= CountMax ? new RevertId[count] : throw new FormatException($"{count} unfinished reverts are too many");
        for (var at = 0; at < ids.Length; at++)
            ids[at] = new(source.VarintSigned(), source.UInt64());
        return count == 0 ? None : new(ids, lastRevision);
    }
}
