using Lutra.Storage.Checksums;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Fuzz.Targets;

/// <summary>A table from another node: verified completely, then read.</summary>
internal sealed class TableTarget : FuzzTarget
{
    private const string Path = "incoming/a.table";

    public override string Name => "table";

    public override int Share => 8;

    public override byte[] Example(Random random)
    {
        var count = random.Next(1, 60);
        var blockBytes = random.Next(64, 600);
        var hasBlobs = random.Next(4) == 0;
        var writer = hasBlobs ? TableWriter.ForBlobs(blockBytes) : new TableWriter(blockBytes, count);
        for (var number = 0; number < count; number++)
        {
            byte[] key = [.. new byte[hasBlobs ? BlobReference.GroupBytes : 0], 1, (byte)number, (byte)random.Next(3)];
            var isReference = !hasBlobs && random.Next(2) == 0;
            var valueBytes = random.Next(30) == 0 ? TreeWriter.SharedValueBytesMax + 1 : random.Next(hasBlobs ? 1 : 0, 40);
            var referenceBytes = random.Next(2) == 0 ? BlobReference.SizeBytes : BlobReference.ShortSizeBytes;
            writer.Append(key, (ulong)random.Next(1, 1000), new byte[isReference ? referenceBytes : valueBytes], isReference);
        }
        writer.Finish();
        return writer.Pending.ToArray();
    }

    /// <summary>The blocks that the footer and the index refer to, the whole table, and the footer.</summary>
    public override byte[] Seal(byte[] input)
    {
        var footerAt = input.Length - TableFooter.SizeBytes;
        if (footerAt < TableHeader.SizeBytes)
            return input;
        var footer = input.AsSpan(footerAt);
        SealBlocks(input, BlockHandle.Read(footer[16..]), levels: 2);
        SealBlocks(input, BlockHandle.Read(footer[32..]), levels: 2);
        SealAt(input, BlockHandle.Read(footer[48..]));
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(footer[60..], Crc32C.Compute(input.AsSpan(0, footerAt)));
        BlockChecksum.Seal(footer, footerAt);
        return input;
    }

    public override void Parse(byte[] input)
    {
        var files = new MemoryFiles { [Path] = input };
        using (var verification = TableVerification.Begin(files, Path))
        {
            while (verification.Advance() == Work.Unfinished)
            {
                // The next piece.
            }
        }

        var record = new ManifestTable(0, input.Length, 0, new byte[] { 0 }, new byte[] { 255 });
        var table = Table.Open(files, Path, record, new BlockCache(0), _ => { });
        for (byte key = 0; key < 8; key++)
            table.TryGet([1, key, 1], KeyHash.Of([1, key, 1]), ulong.MaxValue, ValuePart.All, out _);
        table.Release();
    }

    public override bool IsDeclared(Exception exception) => exception is DiskException;

    // Each entry of an index block refers to a block. A hostile block may seem to have any number of them.
    private static void SealBlocks(byte[] input, BlockHandle handle, int levels)
    {
        if (!SealAt(input, handle) || levels == 0)
            return;
        try
        {
            var block = Block.Parse(input.AsSpan((int)handle.Offset, handle.LengthBytes).ToArray(), Path, handle.Offset);
            for (var entry = 0; entry < Math.Min(block.Count, 64); entry++)
            {
                if (block.Value(entry).Length == BlockHandle.SizeBytes)
                    SealBlocks(input, BlockHandle.Read(block.Value(entry).Span), levels - 1);
            }
        }
        catch (DamagedFileException)
        {
            // It is no longer an index.
        }
    }

    private static bool SealAt(byte[] input, BlockHandle handle)
    {
        if (handle.LengthBytes < BlockChecksum.SizeBytes || handle.Offset < 0 || handle.Offset > input.Length - handle.LengthBytes)
            return false;
        BlockChecksum.Seal(input.AsSpan((int)handle.Offset, handle.LengthBytes), handle.Offset);
        return true;
    }
}
