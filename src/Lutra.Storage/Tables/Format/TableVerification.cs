using Lutra.Storage.Checksums;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// Verifies a table from another node completely: every checksum and block, the order of the entries, that index and filter find each of
/// them, that each is in the right tree, and the counts. Works in bounded steps; throws <see cref="DamagedFileException"/>.
/// </summary>
internal sealed class TableVerification : IDisposable
{
    /// <summary>The approximate size of a step.</summary>
    internal const int StepBytes = 1024 * 1024;

    private readonly Table table;
    private readonly TableFileCursor newest;
    private readonly TableFileCursor? older;
    private readonly long bodyBytes;
    private byte[] buffer;
    private uint checksum;
    private long checksummedBytes;
    private byte[] smallestKey = [];
    private byte[] lastKey = [];
    private ulong lastVersion;
    private long entryCount;
    private long keyCount;

    private TableVerification(Table table)
    {
        this.table = table;
        LengthBytes = table.Record.LengthBytes;
        bodyBytes = LengthBytes - TableFooter.SizeBytes;
        buffer = new byte[(int)Math.Min(StepBytes, LengthBytes)];
        var scan = new ScanMemory();
        newest = new TableFileCursor(table.Newest, scan);
        older = table.Older is { } tree ? new TableFileCursor(tree, scan) : null;
    }

    public long LengthBytes { get; }

    /// <summary>CRC32C of the whole file; valid after <see cref="Advance"/> returned true.</summary>
    public uint Checksum => checksum;

    internal TableSummary Summary => new(LengthBytes, checksum, smallestKey, lastKey);

    internal bool HasBlobs => table.HasBlobs;

    public static TableVerification Begin(IFiles files, string path)
    {
        var record = new ManifestTable(0, files.Length(path), 0, ReadOnlyMemory<byte>.Empty, ReadOnlyMemory<byte>.Empty);
        return new TableVerification(Table.Open(files, path, record, new BlockCache(0), _ => { }));
    }

    /// <summary>Verifies about 1 MiB more.</summary>
    public Work Advance()
    {
        if (checksummedBytes < LengthBytes)
            ReadOn();
        else
            WalkOn();
        return checksummedBytes == LengthBytes && entryCount > 0 && IsAtEnd ? Work.Finished : Work.Unfinished;
    }

    public void Dispose() => table.Release();

    private bool IsAtEnd => !newest.IsValid && older?.IsValid != true;

    /// <summary>The first pass checksums the raw bytes.</summary>
    private void ReadOn()
    {
        var isBody = checksummedBytes < bodyBytes;
        var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, (isBody ? bodyBytes : LengthBytes) - checksummedBytes));
        if (table.ReadRaw(piece, checksummedBytes) != piece.Length)
            throw new DamagedFileException(table.Path, checksummedBytes, "the table is truncated");
        checksum = Crc32C.Extend(checksum, piece);
        checksummedBytes += piece.Length;
        if (checksummedBytes == bodyBytes && checksum != table.Footer.BodyChecksum)
            throw new DamagedFileException(table.Path, 0, "table checksum mismatch");
        if (checksummedBytes < LengthBytes)
            return;
        buffer = [];
        newest.Seek([], ulong.MaxValue);
        older?.Seek([], ulong.MaxValue);
        if (!newest.IsValid)
            throw Damaged("the table index has no entries");
    }

    /// <summary>The second pass reads the entries through the index.</summary>
    private void WalkOn()
    {
        for (var takenBytes = 0L; !IsAtEnd && takenBytes < StepBytes;)
        {
            var isOlder = older is { IsValid: true } && (!newest.IsValid || older.CompareTo(newest.Key, newest.Version) < 0);
            var cursor = isOlder ? older! : newest;
            if (table.HasBlobs && (cursor.UnreadBytes <= 0 || cursor.Key.Length < BlobReference.GroupBytes))
                throw Damaged($"entry {entryCount} is not a blob");
            Check(cursor.Key, cursor.Version, cursor.Value.Length, isOlder);
            takenBytes += Block.EntryHeaderBytes + cursor.Key.Length + cursor.Value.Length;
            cursor.Next();
        }
        var (entries, keys) = (table.Footer.EntryCount, table.Footer.KeyCount);
        if (IsAtEnd && (entryCount != entries || keyCount != keys))
            throw Damaged($"the footer lists {entries} entries and {keys} keys, but the table has {entryCount} and {keyCount}");
    }

    private void Check(ReadOnlySpan<byte> key, ulong version, int valueBytes, bool isOlder)
    {
        if (key.Length > TableStore.KeyBytesMax || valueBytes > TableStore.ValueBytesMax)
            throw Damaged($"an entry with {key.Length} bytes of key and {valueBytes} of value is too long");
        if (entryCount > 0 && EntryOrder.Compare(lastKey, lastVersion, key, version) >= 0)
            throw Damaged($"entry {entryCount} is out of order");
        var isFirst = entryCount == 0 || !key.SequenceEqual(lastKey);
        if (isFirst == isOlder)
            throw Damaged($"entry {entryCount} is in the tree of the {(isOlder ? "older" : "newest")} versions");
        if (isFirst)
        {
            if (!table.Filter().MayContain(KeyHash.Of(key)))
                throw Damaged($"the key of entry {entryCount} is missing from the Bloom filter");
            keyCount++;
            lastKey = key.ToArray();
        }
        if (entryCount == 0)
            smallestKey = lastKey;
        lastVersion = version;
        entryCount++;
    }

    private DamagedFileException Damaged(string reason) => table.Newest.Damaged(reason);
}
