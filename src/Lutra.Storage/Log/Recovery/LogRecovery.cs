using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Segments;
using Lutra.Storage.Log.Slots;

namespace Lutra.Storage.Log.Recovery;

/// <summary>
/// Opens an existing log: reads every segment batch by batch. A batch is valid only as a whole. After the last valid batch
/// <see cref="Tail"/> tells the end of the log, a torn write and damage apart.
/// </summary>
internal sealed class LogRecovery
{
    private readonly IFiles files;
    private readonly LogIdentity identity;
    private readonly LogOptions options;
    private readonly List<Segment> opened = [];
    private readonly EntryIndex index = new();
    private IndexPoints indexPoints = new();
    private readonly List<(RecordHeader Header, long Offset)> batch = [];
    private LogStart start;
    private TermRuns terms = new(LogPosition.Zero);
    private ulong lastBatch;
    private uint link;
    private long lastBatchOffset;

    private LogRecovery(IFiles files, LogIdentity identity, LogOptions options) =>
        (this.files, this.identity, this.options) = (files, identity, options);

    public static RecoveredLog Run(IFiles files, LogIdentity identity, LogOptions options, LogPosition contained)
    {
        LogCreation.CreateIfMissing(files, identity);
        return new LogRecovery(files, identity, options).Open(contained);
    }

    private RecoveredLog Open(LogPosition contained)
    {
        List<IDisposable> slots = [];
        try
        {
            if (!files.Exists(HardStateFile.Path))
                throw new DamagedFileException($"{files.Location}/{HardStateFile.Path}", 0, "the file is missing, so this node's term and vote are lost");
            var hardState = HardStateFile.Open(files, identity);
            slots.Add(hardState);
            var startFile = SlotFile.Open(files, LogStart.Path, LogStart.Magic, identity, LogStart.ValueBytes);
            slots.Add(startFile);
            var confirmed = ConfirmedBatches.Open(files, identity);
            slots.Add(confirmed);
            start = LogStart.Read(startFile.Value);
            (terms, lastBatch) = (new TermRuns(start.Position), start.Batches);

            if (files.Exists(SegmentName.Unfinished))
            {
                CoveragePoints.UnfinishedSegmentDeleted.Hit();
                files.Delete(SegmentName.Unfinished);
            }
            var leftovers = OpenSegments();
            var (used, endOffset) = ReadNeeded(contained, confirmed.Batches);
            // A segment whose first batch was torn becomes a spare again.
            if (used > 0)
                MakeDurable(opened[used - 1], endOffset);
            confirmed.Write(lastBatch, sync: true);
            files.SyncDirectory(SegmentName.Folder);
            DropSparesOfOtherSizes(used);
            return new RecoveredLog(
                hardState, startFile, confirmed, start, opened[..used], index, terms, (int)endOffset, lastBatch, link, opened[used..], leftovers);
        }
        catch
        {
            foreach (var file in slots)
                file.Dispose();
            foreach (var segment in opened)
                segment.File.Dispose();
            throw;
        }
    }

    private List<Segment> OpenSegments()
    {
        List<Segment> leftovers = [];
        foreach (var name in files.List(SegmentName.Folder))
        {
            if (!SegmentName.TryParse(name, out var number))
                continue;
            var path = SegmentName.PathOf(number);
            var file = files.Open(path, writable: true);
            var length = file.Length;
            if (number < start.Segment)
            {
                CoveragePoints.CutSegmentLeftOver.Hit();
                leftovers.Add(new Segment(number, file, (int)Math.Min(length, int.MaxValue)));
                continue;
            }
            opened.Add(new Segment(number, file, (int)Math.Min(length, int.MaxValue)));
            var expected = start.Segment + (ulong)opened.Count - 1;
            if (number != expected)
                throw new DamagedFileException($"{files.Location}/{SegmentName.PathOf(expected)}", 0, "the log segment is missing");
            if (length < SegmentHeader.SizeBytes || length > int.MaxValue)
                throw new DamagedFileException(file.Path, length, "invalid segment size");
        }
        return leftovers;
    }

    /// <summary>Returns the number of segments with batches, and the end of the last one.</summary>
    private (int Used, long EndOffset) ReadNeeded(LogPosition contained, ulong confirmedBatches)
    {
        try
        {
            return Settle(ReadFrom(0, 0));
        }
        catch (DamagedFileException damage) when (contained.Index > start.Position.Index)
        {
            if (ResumePoint.Find(opened, identity, contained) is not { } resume || resume.Position.Index <= start.Position.Index)
                throw;
            var next = opened.IndexOf(resume.Segment) + 1;
            opened[..next].ForEach(segment => segment.Damage = damage);
            index.Clear();
            (indexPoints, terms) = (new(), new TermRuns(resume.Position));
            (lastBatch, link, lastBatchOffset) = (resume.Batches, resume.Link, resume.Offset);
            return Settle(ReadFrom(next, ReadBatches(resume.Segment, resume.Offset, firstOffset: 0)));
        }

        (int, long) Settle((int Used, long EndOffset) read)
        {
            new Tail(files, identity, opened, read.Used, read.EndOffset, lastBatch, confirmedBatches).Settle();
            return read;
        }
    }

    /// <param name="end">The end of the segment before <paramref name="first"/>.</param>
    private (int Used, long EndOffset) ReadFrom(int first, long end)
    {
        for (var at = first; at < opened.Count; at++)
        {
            if (ReadHeader(opened[at]) is not { } header)
                return (at, end);
            if (at == 0)
                link = header.PreviousChecksum;
            if (header.FirstBatch != lastBatch + 1 || header.PreviousChecksum != link)
            {
                throw at == 0
                    ? new DamagedFileException(opened[0].File.Path, 72, $"the first segment starts at batch {header.FirstBatch}; expected batch {lastBatch + 1}")
                    : new DamagedFileException(opened[at - 1].File.Path, end, $"the next segment begins with batch {header.FirstBatch}, and this one ends after {lastBatch}");
            }
            opened[at].FirstBatch = header.FirstBatch;
            var batchesBefore = lastBatch;
            var endHere = ReadBatches(opened[at], SegmentHeader.SizeBytes, at == 0 ? start.FirstOffset : 0);
            // A header without a complete batch was written by a torn write.
            if (lastBatch == batchesBefore)
            {
                CoveragePoints.HeaderWithoutBatch.Hit();
                return (at, end);
            }
            end = endHere;
        }
        return (opened.Count, end);
    }

    /// <summary>
    /// Deletes spares of another size than the options say. From the last one on, each synced, so that a crash leaves no gap in the
    /// numbers.
    /// </summary>
    private void DropSparesOfOtherSizes(int used)
    {
        var firstOther = opened.FindIndex(used, segment => segment.SizeBytes != options.SizeOf(segment.Number));
        while (firstOther >= 0 && opened.Count > firstOther)
        {
            CoveragePoints.SpareOfOtherSize.Hit();
            opened[^1].File.Dispose();
            files.Delete(SegmentName.PathOf(opened[^1].Number));
            files.SyncDirectory(SegmentName.Folder);
            opened.RemoveAt(opened.Count - 1);
        }
    }

    private SegmentHeader? ReadHeader(Segment segment)
    {
        Span<byte> bytes = stackalloc byte[SegmentHeader.SizeBytes];
        return SegmentHeader.Read(bytes[..segment.File.Read(bytes, 0)], identity, segment.Number, segment.File.Path);
    }

    /// <summary>Reads every complete batch of a segment; returns the end of the last one.</summary>
    private long ReadBatches(Segment segment, long from, long firstOffset)
    {
        var scanner = new RecordScanner(segment.File, identity.Seed(segment.Number), from, segment.SizeBytes, keepsPayloads: false);
        var previous = link;
        var end = from;
        batch.Clear();
        while (true)
        {
            var offset = scanner.Offset;
            if (!scanner.TryRead(out var header, out _) || header.Previous != previous || header.Batch != lastBatch + 1)
                return end;
            previous = header.Checksum;
            batch.Add((header, offset));
            if (!header.EndsBatch)
                continue;
            foreach (var (record, at) in batch)
            {
                if (at >= firstOffset)
                    Take(record, segment, at);
            }
            lastBatchOffset = batch[0].Offset;
            batch.Clear();
            lastBatch++;
            (link, end) = (previous, scanner.Offset);
        }
    }

    private void Take(RecordHeader record, Segment segment, long offset)
    {
        if (record.Index > terms.Last.Index.Value + 1 || record.Index <= terms.Start.Index.Value)
        {
            throw new DamagedFileException(
                segment.File.Path, offset, $"entry {record.Position} does not follow {terms.Last} in a log that begins after {terms.Start}");
        }
        terms.Append(record.Position);
        if (indexPoints.Needs(record.Index, segment, (int)offset))
            index.Add(new EntryIndex.Point(record.Index, segment, (int)offset));
    }

    /// <summary>
    /// Writes the last batch again and syncs it. It may be only in the kernel's cache: the process may have died before the sync, or after
    /// a failed sync that left the pages marked clean.
    /// </summary>
    /// <remarks>Checks what it reads, so that a transient read error is not written back to the disk.</remarks>
    private void MakeDurable(Segment segment, long endOffset)
    {
        if (lastBatchOffset == SegmentHeader.SizeBytes && segment.Damage is null)
            WriteHeaderAgain(segment);
        var seed = identity.Seed(segment.Number);
        var scanner = new RecordScanner(segment.File, seed, lastBatchOffset, endOffset, keepsPayloads: false);
        byte[] record = [];
        while (scanner.Offset < endOffset)
        {
            var offset = scanner.Offset;
            if (!scanner.TryRead(out var header, out var payload) || header.Batch != lastBatch)
                throw new DamagedFileException(segment.File.Path, offset, "a record changed between two reads; check the disk");
            var sizeBytes = RecordHeader.RecordBytes(payload.Length);
            if (record.Length < sizeBytes)
                record = new byte[sizeBytes];
            var entry = new Entry(header.Position.Index, header.Position.Term, header.Kind, payload);
            RecordHeader.WriteRecord(record, entry, header.Batch, header.EndsBatch, header.Previous, seed);
            segment.File.Write(record.AsSpan(0, sizeBytes), offset);
        }
        segment.File.Sync();
    }

    private void WriteHeaderAgain(Segment segment)
    {
        Span<byte> bytes = stackalloc byte[SegmentHeader.SizeBytes];
        var header = ReadHeader(segment) ?? throw new DamagedFileException(segment.File.Path, 0,
            "a record header became invalid between two reads; check the disk");
        header.Write(bytes);
        segment.File.Write(bytes, 0);
    }
}
