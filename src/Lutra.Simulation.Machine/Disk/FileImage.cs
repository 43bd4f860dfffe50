namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// One file: what programs see, what is durable, and every version of each sector written since the last sync. A power cut may leave any of
/// these versions, sector by sector. Sectors are immutable, so copies of an image are cheap.
/// </summary>
internal sealed class FileImage
{
    public const int SectorBytes = 512;

    private static readonly byte[] Zeros = new byte[SectorBytes];

    // Sorted by sector wherever the order can affect a run.
    private readonly Dictionary<int, List<byte[]>> unsynced = [];
    // The previous contents of durable sectors.
    private readonly Dictionary<int, byte[]> older = [];
    private readonly SortedSet<int> bad = [];
    private byte[][] durable = [];
    private byte[][] current = [];
    private long durableLength;

    public long Length { get; private set; }

    /// <summary>Reads of this sector fail until all of it is written again, which makes a disk remap it.</summary>
    public void MarkBad(long offset) => bad.Add((int)(offset / SectorBytes));

    public bool HasBadSector(long offset, long count) =>
        bad.Count > 0 && count > 0 && bad.GetViewBetween((int)(offset / SectorBytes), (int)((offset + count - 1) / SectorBytes)).Count > 0;

    public int Read(Span<byte> target, long offset) => Read(current, Length, target, offset);

    /// <summary>Reads what a power cut is sure to leave, whatever is in the cache.</summary>
    public int ReadDurable(Span<byte> target, long offset) => Read(durable, durableLength, target, offset);

    public void Write(ReadOnlySpan<byte> source, long offset)
    {
        if (source.IsEmpty)
            return;
        Length = Math.Max(Length, offset + source.Length);
        EnsureSectors(ref current, Length);
        while (!source.IsEmpty)
        {
            var (sector, within) = ((int)(offset / SectorBytes), (int)(offset % SectorBytes));
            var piece = Math.Min(SectorBytes - within, source.Length);
            if (piece == SectorBytes)
                bad.Remove(sector);
            Replace(sector, Changed(current[sector], source[..piece], within));
            offset += piece;
            source = source[piece..];
        }
    }

    public void SetLength(long length)
    {
        // Bytes after a truncation read as zeros when the file grows again.
        for (var position = length; position < Length;)
        {
            var within = (int)(position % SectorBytes);
            var changed = current[(int)(position / SectorBytes)].ToArray();
            changed.AsSpan(within).Clear();
            Replace((int)(position / SectorBytes), changed);
            position += SectorBytes - within;
        }
        Length = length;
        EnsureSectors(ref current, length);
    }

    /// <summary>What a sync that starts now will cover. Later writes are not part of it.</summary>
    public PendingSync BeginSync() => new(Length, [.. unsynced.Select(pair => (pair.Key, pair.Value[^1]))]);

    public void CompleteSync(PendingSync sync)
    {
        durableLength = sync.Length;
        EnsureSectors(ref durable, durableLength);
        foreach (var (sector, version) in sync.Sectors)
        {
            if (sector < durable.Length)
            {
                older[sector] = durable[sector];
                durable[sector] = version;
            }
            if (!unsynced.TryGetValue(sector, out var versions))
                continue;
            versions.RemoveRange(0, versions.LastIndexOf(version) + 1);
            if (versions.Count == 0)
                unsynced.Remove(sector);
        }
    }

    /// <summary>The kernel failed to write the pages and marked them clean. They stay readable, but no later sync writes them.</summary>
    public void MarkClean() => unsynced.Clear();

    /// <summary>The cache is emptied, so what was not durable is lost.</summary>
    public void DropUnsynced()
    {
        unsynced.Clear();
        current = durable.ToArray();
        Length = durableLength;
    }

    /// <summary>Each sector written since the last sync keeps one of its versions, and the length is the old or the new one.</summary>
    public void PowerCut(Random random)
    {
        var length = random.Next(2) == 0 ? durableLength : Length;
        EnsureSectors(ref durable, length);
        foreach (var (sector, versions) in unsynced.OrderBy(pair => pair.Key))
        {
            var kept = random.Next(versions.Count + 1);
            if (kept > 0 && sector < durable.Length)
                durable[sector] = versions[kept - 1];
        }
        Array.Resize(ref durable, SectorsOf(length));
        if (length % SectorBytes is var rest and > 0)
        {
            durable[^1] = durable[^1].ToArray();
            durable[^1].AsSpan((int)rest).Clear();
        }
        durableLength = length;
        DropUnsynced();
    }

    /// <summary>Changes the medium directly: durable at once, and no sync is involved.</summary>
    public void Corrupt(long offset, byte mask)
    {
        var (sector, within) = ((int)(offset / SectorBytes), (int)(offset % SectorBytes));
        var changed = current[sector].ToArray();
        changed[within] ^= mask;
        current[sector] = changed;
        if (sector < durable.Length)
            durable[sector] = changed;
    }

    /// <summary>The durable sectors that were written and are not empty, in order.</summary>
    public IEnumerable<int> WrittenSectors =>
        older.Keys.Where(sector => sector < durable.Length && sector < current.Length && !unsynced.ContainsKey(sector) && current[sector].AsSpan().ContainsAnyExcept((byte)0)).Order();

    /// <summary>The medium lost the last write of one of the <see cref="WrittenSectors"/>, or the whole sector.</summary>
    public void LoseWrite(int sector, bool all) => current[sector] = durable[sector] = all ? Zeros : older[sector];

    public FileImage Copy()
    {
        var copy = new FileImage { Length = Length, durableLength = durableLength, current = current.ToArray(), durable = durable.ToArray() };
        foreach (var (sector, versions) in unsynced)
            copy.unsynced.Add(sector, [.. versions]);
        foreach (var (sector, version) in older)
            copy.older.Add(sector, version);
        copy.bad.UnionWith(bad);
        return copy;
    }

    private static int Read(byte[][] sectors, long length, Span<byte> target, long offset)
    {
        var count = (int)Math.Clamp(length - offset, 0, target.Length);
        for (var done = 0; done < count;)
        {
            var (sector, within) = ((int)((offset + done) / SectorBytes), (int)((offset + done) % SectorBytes));
            var piece = Math.Min(SectorBytes - within, count - done);
            sectors[sector].AsSpan(within, piece).CopyTo(target[done..]);
            done += piece;
        }
        return count;
    }

    // Most of a log is zero-filled, which costs one shared sector here.
    private static byte[] Changed(byte[] sector, ReadOnlySpan<byte> source, int within)
    {
        if (source.Length == SectorBytes && !source.ContainsAnyExcept((byte)0))
            return Zeros;
        var changed = sector.ToArray();
        source.CopyTo(changed.AsSpan(within));
        return changed;
    }

    private static int SectorsOf(long length) => checked((int)((length + SectorBytes - 1) / SectorBytes));

    private static void EnsureSectors(ref byte[][] sectors, long length)
    {
        var had = sectors.Length;
        if (SectorsOf(length) <= had)
            return;
        Array.Resize(ref sectors, SectorsOf(length));
        sectors.AsSpan(had).Fill(Zeros);
    }

    private void Replace(int sector, byte[] changed)
    {
        current[sector] = changed;
        if (!unsynced.TryGetValue(sector, out var versions))
            unsynced.Add(sector, versions = []);
        versions.Add(changed);
    }

    internal sealed record PendingSync(long Length, (int Sector, byte[] Version)[] Sectors);
}
