using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Memory;

/// <summary>
/// The newest entries, in memory: a skip list in an arena. One writer and any number of lock-free readers: an entry is complete before it
/// is linked, and never changes.
/// </summary>
/// <remarks>
/// A node: u64 version, u32 sequence, i32 height, i32 key length, i32 value length, u32 value, u32 link for each level, key. The sequence
/// counts the puts into this memtable; a reader that sees the first n puts skips nodes from n on. The same (key, version) put twice makes
/// two nodes, the later one first, so that a newer reader finds the later one and an older reader still finds the earlier one.
/// </remarks>
internal sealed class Memtable
{
    private const int HeightMax = 12;
    private const int SequenceAt = 8;
    private const int HeightAt = 12;
    private const int KeyLengthAt = 16;
    private const int ValueLengthAt = 20;
    private const int ValueAt = 24;
    private const int LinksAt = 28;

    private readonly Arena arena = new();

    // Apart from the nodes, so that a search touches few pages.
    private readonly Arena values;
    private readonly uint head;

    // Most lookups are for keys that only the tables have, and a search would cost as much as finding them there.
    private readonly TableFilter filter;

    // For each first byte of a key; writer only.
    private readonly Section?[] sections = new Section[byte.MaxValue + 1];
    private int levels = 1;

    // The versions that contain it, and its flush. A memtable that is never flushed is left to the garbage collector.
    private int holders = 1;

    // Deterministic: the same puts build the same list in every run.
    private uint heightState = 0x9E3779B9;

    /// <param name="keysExpected">With more keys, more lookups of absent ones need a search.</param>
    public Memtable(ChunkPool? pool = null, int keysExpected = 0)
    {
        filter = TableFilter.For(keysExpected);
        values = new Arena(pool);
        head = arena.Allocate(LinksAt + (HeightMax * sizeof(uint)));
        ref var node = ref arena.At(head);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, HeightAt), HeightMax);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, KeyLengthAt), 0);
        for (var level = 0; level < HeightMax; level++)
            Link(ref node, level) = 0;
    }

    /// <summary>The number of puts; writer only.</summary>
    public uint Count { get; private set; }

    /// <summary>The size of the entries; writer only.</summary>
    public long EntryBytes { get; private set; }

    public int LongestValueBytes { get; private set; }

    /// <summary>The store was cleared before its first put. Readers ignore all older data, and its flush drops them.</summary>
    public bool HidesOlder { get; init; }

    /// <summary>This memtable and all older data contain the log up to this position; set before the flush.</summary>
    public LogPosition Applied { get; set; }

    public void Hold()
    {
        var now = Interlocked.Increment(ref holders);
        Rule.Holds(now > 1, "A memtable that was freed is not held again.");
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref holders) == 0)
            values.Free();
    }

    /// <summary>The value is <paramref name="start"/> followed by <paramref name="rest"/>.</summary>
    public void Put(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> start, ReadOnlySpan<byte> rest = default)
    {
        Rule.Holds(Applied == default, "A memtable that waits for its flush no longer changes.");
        filter.Add(KeyHash.Of(key));
        var height = NextHeight();
        var size = LinksAt + (height * sizeof(uint)) + key.Length;
        var section = SectionOf(key);
        var before = MoveFinger(section.Finger, key, version, height);
        var valueBytes = start.Length + rest.Length;
        var stored = valueBytes == 0 ? 0 : values.Allocate(valueBytes);
        var value = MemoryMarshal.CreateSpan(ref values.At(stored), valueBytes);
        start.CopyTo(value);
        rest.CopyTo(value[start.Length..]);
        var reference = arena.Allocate(size, ref section.SlabFor(height));
        ref var node = ref arena.At(reference);
        Unsafe.WriteUnaligned(ref node, version);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, SequenceAt), Count);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, HeightAt), height);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, KeyLengthAt), key.Length);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, ValueLengthAt), value.Length);
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref node, ValueAt), stored);
        key.CopyTo(MemoryMarshal.CreateSpan(ref Unsafe.Add(ref node, KeyAt(ref node)), key.Length));
        for (var level = 0; level < height; level++)
            Link(ref node, level) = Link(ref arena.At(before[level]), level);

        // The lowest level first: a reader that finds the node on a higher level can then continue below.
        for (var level = 0; level < height; level++)
            Volatile.Write(ref Link(ref arena.At(before[level]), level), reference);
        before.AsSpan(0, height).Fill(reference);
        if (height > levels)
            Volatile.Write(ref levels, height);
        Count++;
        EntryBytes += size + value.Length;
        LongestValueBytes = Math.Max(LongestValueBytes, value.Length);
    }

    /// <summary>
    /// Finds the newest version at or below <paramref name="versionMax"/> among the first <paramref name="visible"/> puts.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, uint visible, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryRead(MayHave(key) ? FirstFrom(key, versionMax) : 0, key, visible, out version, out value);

    /// <summary>False for most absent keys, and never for the key of a put that the caller can see.</summary>
    public bool MayHave(ReadOnlySpan<byte> key) => filter.MayContain(KeyHash.Of(key));

    /// <summary>The same among all puts. It saves a following put of the key its search. Writer only.</summary>
    public bool TryGetAsWriter(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryRead(After(MoveFinger(SectionOf(key).Finger, key, versionMax, height: 1)[0]), key, Count, out version, out value);

    /// <summary>The first node at or after (key, version); 0 if there is none.</summary>
    public uint FirstFrom(ReadOnlySpan<byte> key, ulong version)
    {
        Search(key, version, [], out var first);
        return first;
    }

    /// <summary>The last node before (key, version); the head, which has no entry, if there is none.</summary>
    public uint LastBefore(ReadOnlySpan<byte> key, ulong version) => Search(key, version, [], out _);

    public uint After(uint node) => After(node, 0);

    /// <summary>
    /// The first node of the next key; 0 if there is none. Uses the highest links to skip the versions of this key. New versions of this
    /// key are inserted before <paramref name="node"/>, so they do not disturb it.
    /// </summary>
    public uint AfterKey(uint node)
    {
        var key = KeyOf(node);
        uint next = 0;
        for (var level = HeightOf(node) - 1; level >= 0;)
        {
            next = After(node, level);
            if (next != 0 && KeyOf(next).SequenceEqual(key))
                (node, level) = (next, HeightOf(next) - 1);
            else
                level--;
        }
        return next;
    }

    public bool IsHead(uint node) => node == head;

    public ReadOnlySpan<byte> KeyOf(uint node)
    {
        ref var start = ref arena.At(node);
        return MemoryMarshal.CreateReadOnlySpan(ref Unsafe.Add(ref start, KeyAt(ref start)), Int(ref start, KeyLengthAt));
    }

    public ulong VersionOf(uint node) => Unsafe.ReadUnaligned<ulong>(ref arena.At(node));

    public uint SequenceOf(uint node) => (uint)Int(ref arena.At(node), SequenceAt);

    public ReadOnlyMemory<byte> ValueOf(uint node)
    {
        ref var start = ref arena.At(node);
        return values.Memory((uint)Int(ref start, ValueAt), Int(ref start, ValueLengthAt));
    }

    private bool TryRead(uint first, ReadOnlySpan<byte> key, uint visible, out ulong version, out ReadOnlyMemory<byte> value)
    {
        for (var node = first; node != 0 && KeyOf(node).SequenceEqual(key); node = After(node))
        {
            if (SequenceOf(node) >= visible)
                continue;
            version = VersionOf(node);
            value = ValueOf(node);
            return true;
        }
        version = 0;
        value = default;
        return false;
    }

    private Section SectionOf(ReadOnlySpan<byte> key) => sections[key.IsEmpty ? 0 : key[0]] ??= new Section(head);

    /// <summary>Returns the finger, whose lowest <paramref name="height"/> nodes are then the last before (key, version).</summary>
    private uint[] MoveFinger(uint[] finger, ReadOnlySpan<byte> key, ulong version, int height)
    {
        for (var level = 0; level < height; level++)
        {
            if (IsLastBefore(finger[level], level, key, version))
                continue;
            Search(key, version, finger, out _);
            break;
        }
        return finger;
    }

    private bool IsLastBefore(uint node, int level, ReadOnlySpan<byte> key, ulong version) =>
        (node == head || Compare(node, key, version) < 0)
        && (After(node, level) is not (> 0 and var next) || Compare(next, key, version) >= 0);

    private int HeightOf(uint node) => Int(ref arena.At(node), HeightAt);

    /// <summary>
    /// Returns the last node before (key, version), and in <paramref name="first"/> the first at or after it. Unless it is empty,
    /// <paramref name="before"/> receives the last node before it on each level.
    /// </summary>
    private uint Search(ReadOnlySpan<byte> key, ulong version, Span<uint> before, out uint first)
    {
        // The nearest node known to be at or after (key, version); 0 is the end. It must be a node that was compared, not read again: the
        // writer may have inserted another one.
        first = 0;
        var node = head;
        for (var level = Volatile.Read(ref levels) - 1; level >= 0; level--)
        {
            var next = After(node, level);
            while (next != first)
            {
                // The node that is compared now, and the other one that may be compared next.
                arena.Prefetch(next);
                if (level > 0)
                    arena.Prefetch(After(node, level - 1));
                if (Compare(next, key, version) >= 0)
                    break;
                node = next;
                next = After(node, level);
            }

            first = next;
            if (!before.IsEmpty)
                before[level] = node;
        }
        return node;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private uint After(uint node, int level) => Volatile.Read(ref Link(ref arena.At(node), level));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Compare(uint node, ReadOnlySpan<byte> key, ulong version)
    {
        ref var start = ref arena.At(node);
        var nodeKey = MemoryMarshal.CreateReadOnlySpan(ref Unsafe.Add(ref start, KeyAt(ref start)), Int(ref start, KeyLengthAt));
        return EntryOrder.Compare(nodeKey, Unsafe.ReadUnaligned<ulong>(ref start), key, version);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref uint Link(ref byte node, int level) =>
        ref Unsafe.As<byte, uint>(ref Unsafe.Add(ref node, LinksAt + (level * sizeof(uint))));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Int(ref byte node, int at) => Unsafe.ReadUnaligned<int>(ref Unsafe.Add(ref node, at));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int KeyAt(ref byte node) => LinksAt + (Int(ref node, HeightAt) * sizeof(uint));

    /// <summary>Each further level has probability 1/4.</summary>
    private int NextHeight()
    {
        heightState ^= heightState << 13;
        heightState ^= heightState >> 17;
        heightState ^= heightState << 5;
        var height = 1;
        for (var bits = heightState; (bits & 3) == 0 && height < HeightMax; bits >>= 2)
            height++;
        return height;
    }

    /// <summary>What the writer keeps about the keys with the same first byte, which are the records of one kind.</summary>
    private sealed class Section(uint head)
    {
        private readonly Arena.Slab[] slabs = new Arena.Slab[4];

        /// <summary>
        /// Where the writer last looked up or put a key: for each level, the head or a node of that level. A put that follows the lookup
        /// of its key, or that continues an ascending index, belongs directly after these nodes and needs no search.
        /// </summary>
        public uint[] Finger { get; } = [.. Enumerable.Repeat(head, HeightMax)];

        /// <summary>Nodes of the same height share their pages, so that the upper levels, which every search visits, take few.</summary>
        public ref Arena.Slab SlabFor(int height) => ref slabs[Math.Min(height, slabs.Length) - 1];
    }
}
