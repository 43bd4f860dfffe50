using System.Buffers;

namespace Lutra.Server.Transport.Http2;

/// <summary>
/// A queue of bytes in small arrays of the shared pool. It grows by another array, so nothing is copied. The pool keeps its arrays, and those
/// of large answers would take most of the node's memory. It takes no memory while it is empty.
/// </summary>
internal sealed class SegmentedBuffer : IBufferWriter<byte>
{
    public const int SegmentBytesMax = 64 * 1024;

    private const int SegmentBytesMin = 256;

    private Segment? first;
    private Segment? last;

    public int Length { get; private set; }

    public void Advance(int count)
    {
        if (count == 0)
            return;
        last!.End += count;
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return last!.Bytes.AsMemory(last.End);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return last!.Bytes.AsSpan(last.End);
    }

    /// <summary>Appends a copy without reserving room for more, for bytes that are charged by their length.</summary>
    public void Add(ReadOnlySequence<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (!HasRoom(1))
                AddSegment((int)Math.Clamp(bytes.Length, SegmentBytesMin, SegmentBytesMax));
            var room = GetSpan();
            var count = (int)Math.Min(bytes.Length, room.Length);
            bytes.Slice(0, count).CopyTo(room);
            Advance(count);
            bytes = bytes.Slice(count);
        }
    }

    /// <summary>Appends bytes that no longer change, and copies only the last ones.</summary>
    /// <param name="copiedBytes">At least one, and not all.</param>
    public void Share(ReadOnlyMemory<byte> bytes, int copiedBytes)
    {
        var end = new Segment(BufferPool.Rent(copiedBytes)) { End = copiedBytes };
        bytes.Span[^copiedBytes..].CopyTo(end.Bytes);
        Append(new Segment([], bytes[..^copiedBytes]) { Next = end }, end);
        Length += bytes.Length;
    }

    /// <summary>Copies the next bytes, which fill the target, and removes them.</summary>
    public void Read(Span<byte> target)
    {
        Length -= target.Length;
        while (!target.IsEmpty)
        {
            var unread = first!.Unread;
            var count = Math.Min(unread.Length, target.Length);
            unread[..count].CopyTo(target);
            target = target[count..];
            first.Start += count;
            if (first.Unread.IsEmpty)
                RemoveFirst();
        }

        if (Length == 0)
            Clear();
    }

    /// <summary>Moves all bytes to the end of another buffer, without a copy where that is possible.</summary>
    public void MoveTo(IBufferWriter<byte> target)
    {
        if (Length > 0 && target is SegmentedBuffer other && !other.HasRoom(Length))
        {
            other.Append(first!, last!);
            other.Length += Length;
            (first, last, Length) = (null, null, 0);
            return;
        }

        for (var segment = first; segment is not null; segment = segment.Next)
            target.Write(segment.Unread);
        Clear();
    }

    public void Clear()
    {
        while (first is not null)
            RemoveFirst();
        Length = 0;
    }

    private bool HasRoom(int count) => last is not null && last.Bytes.Length - last.End >= count;

    private void Reserve(int count)
    {
        if (!HasRoom(Math.Max(count, 1)))
            AddSegment(Math.Max(count, Math.Clamp(Length, SegmentBytesMin, SegmentBytesMax)));
    }

    private void AddSegment(int sizeBytes)
    {
        var segment = new Segment(BufferPool.Rent(sizeBytes));
        Append(segment, segment);
    }

    private void Append(Segment from, Segment to)
    {
        if (last is null)
            first = from;
        else
            last.Next = from;
        last = to;
    }

    private void RemoveFirst()
    {
        if (first!.Bytes.Length > 0)
            BufferPool.Return(first.Bytes);
        first = first.Next;
        if (first is null)
            last = null;
    }

    /// <param name="bytes">From the pool; empty if the segment has <paramref name="shared"/> instead.</param>
    private sealed class Segment(byte[] bytes, ReadOnlyMemory<byte> shared = default)
    {
        public byte[] Bytes => bytes;

        public int Start { get; set; }

        public int End { get; set; }

        public Segment? Next { get; set; }

        public ReadOnlySpan<byte> Unread => bytes.Length > 0 ? bytes.AsSpan(Start, End - Start) : shared.Span[Start..];
    }
}
