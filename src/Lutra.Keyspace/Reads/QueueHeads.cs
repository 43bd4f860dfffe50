using Lutra.Storage.Tables;

namespace Lutra.Keyspace;

/// <summary>
/// Remembers where the live keys began in ranges that start with many tombstones, as a queue does. A reader checks the changes since then
/// instead of skipping the tombstones again, so writers have nothing to maintain. Thread-safe.
/// </summary>
/// <param name="tombstonesMin">Fewer are not worth remembering.</param>
internal sealed class QueueHeads(int tombstonesMin)
{
    private const int Slots = 64;
    private const int ChangesMax = 8192;

    private readonly Head?[] heads = new Head?[Slots];

    /// <summary>The head of a range at a revision; null if it is unknown, or if scanning for it is cheaper.</summary>
    /// <param name="view">Has the changes from <paramref name="floor"/> to <paramref name="revision"/>.</param>
    /// <param name="budget">Reduced by the number of changes that were checked.</param>
    public Head? Find(TableView view, ReadOnlySpan<byte> from, long revision, long floor, ref long budget)
    {
        if (Volatile.Read(ref heads[SlotOf(from)]) is not { } head || !from.SequenceEqual(head.From) || head.Revision > revision || head.Revision + 1 < floor)
            return null;
        if (head.Revision == revision)
            return head;
        var first = head.First;
        using var changes = new ChangeReader(view, new ChangePosition(head.Revision + 1), revision, floor);
        for (var left = Math.Min(ChangesMax, head.Tombstones); changes.Revision.Value > 0; changes.Next(), budget--)
        {
            if (left-- == 0)
                return null;
            if (changes.Key.Span.SequenceCompareTo(from) >= 0 && changes.Key.Span.SequenceCompareTo(first) < 0)
                first = changes.Key.ToArray();
        }

        return head with { First = first, Revision = revision };
    }

    /// <summary>The arguments are those of <see cref="Head"/>.</summary>
    public void Add(ReadOnlySpan<byte> from, ReadOnlySpan<byte> first, long revision, long tombstones)
    {
        if (tombstones >= tombstonesMin && first.SequenceCompareTo(from) > 0)
            Volatile.Write(ref heads[SlotOf(from)], new Head(from.ToArray(), first.ToArray(), revision, tombstones));
    }

    private static uint SlotOf(ReadOnlySpan<byte> from) => Storage.Checksums.Crc32C.Compute(from) % Slots;

    /// <summary>At <paramref name="Revision"/> no key from <paramref name="From"/> to before <paramref name="First"/> is live.</summary>
    /// <param name="Tombstones">About how many lie there.</param>
    public sealed record Head(byte[] From, byte[] First, long Revision, long Tombstones);
}
