using System.Buffers;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Lutra.Abstractions.Threading;

namespace Lutra.Node.Api.Audit;

/// <summary>
/// Queues lines of JSON for a thread that writes them in batches. No request waits for the file: lines that do not fit into the queue, or
/// cannot be written, are dropped and counted. Thread-safe.
/// </summary>
/// <param name="prefixes">Empty: all keys.</param>
/// <param name="append">Writes to the file. It may block or throw.</param>
internal sealed class AccessLog(IReadOnlyList<string> prefixes, Action<ReadOnlySpan<byte>> append, TimeProvider time, Action<string> warn)
{
    public const int QueueBytesMax = 8 * 1024 * 1024;

    private const int KeptLineBytesMax = 64 * 1024;
    private const int BatchMillis = 20;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(3), FlushTimeout = TimeSpan.FromSeconds(0.5);
    private static readonly JsonWriterOptions Format =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Line, Utf8JsonWriter Json)? formatter;

    private readonly KeyRange[] selected = [.. prefixes.Select(static prefix => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)))];
    private readonly Lock gate = new();
    private ArrayBufferWriter<byte> queue = new();
    private Thread? writer;
    private long droppedInFile;

    public bool SelectsAll => selected.Length == 0;

    /// <summary>Null while no line has been dropped.</summary>
    public DroppedLines? Dropped { get; private set; }

    /// <summary>Throws if the file cannot be opened. A pipe that has no reader yet does not keep the node from starting.</summary>
    public void Open()
    {
        Exception? failure = null;
        var opener = new Boundary(thrown => failure = thrown).StartThread("lutra access log", () => append([]));
        if (opener.Join(OpenTimeout) && failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }

    /// <summary>Whether the range may contain a key with one of the prefixes.</summary>
    public bool Selects(KeyRange range)
    {
        foreach (var prefix in selected)
        {
            if (prefix.Contains(range.From.Span) || range.Contains(prefix.From.Span))
                return true;
        }

        return SelectsAll;
    }

    public void Add<T>(T state, Action<Utf8JsonWriter, T> writeFields)
    {
        var line = LineOf(state, writeFields);
        lock (gate)
        {
            if (queue.WrittenCount + line.Length <= QueueBytesMax)
            {
                queue.Write(line);
                StartWriter();
                return;
            }
        }

        Drop(1, "the file does not keep up with the requests");
    }

    /// <summary>Waits briefly for the queue to be written.</summary>
    public void Flush()
    {
        Thread? awaited;
        lock (gate)
        {
            if (writer is null && queue.WrittenCount == 0)
                return;
            awaited = StartWriter();
        }

        if (awaited?.Join(FlushTimeout) != true)
            warn("the access log has unwritten lines, which are lost if the process ends now");
    }

    // Without a thread, the lines stay queued until the next call. The caller holds the lock.
    private Thread? StartWriter() => writer ??= Boundary.Unowned.TryStartThread("lutra access log", WriteBatches);

    /// <summary>The result is valid until this thread formats another line.</summary>
    private ReadOnlySpan<byte> LineOf<T>(T state, Action<Utf8JsonWriter, T> writeFields)
    {
        var (line, json) = formatter ??= (new ArrayBufferWriter<byte>(), new Utf8JsonWriter(Stream.Null, Format));
        line.ResetWrittenCount();
        json.Reset(line);
        json.WriteStartObject();
        json.WriteString("time"u8, time.GetUtcNow().UtcDateTime);
        writeFields(json, state);
        json.WriteEndObject();
        json.Flush();
        line.Write("\n"u8);
        if (line.Capacity > KeptLineBytesMax)
            formatter = null;
        return line.WrittenSpan;
    }

    private void WriteBatches()
    {
        for (var batch = new ArrayBufferWriter<byte>(); ; batch.ResetWrittenCount())
        {
            Thread.Sleep(BatchMillis);
            lock (gate)
            {
                if (queue.WrittenCount == 0)
                {
                    (queue, writer) = (new(), null);
                    return;
                }

                (queue, batch) = (batch, queue);
            }

            Write(batch.WrittenSpan);
        }
    }

    private void Write(ReadOnlySpan<byte> lines)
    {
        try
        {
            if (Dropped?.Count - droppedInFile is > 0 and long count)
            {
                append(LineOf(count, static (json, count) => json.WriteNumber("dropped"u8, count)));
                droppedInFile += count;
            }

            append(lines);
        }
        catch (Exception fault)
        {
            Drop(lines.Count((byte)'\n'), fault.Message.TrimEnd('.'));
        }
    }

    private void Drop(int count, string reason)
    {
        lock (gate)
            Dropped = new DroppedLines((Dropped?.Count ?? 0) + count, time.GetUtcNow(), reason);
        warn($"the access log dropped lines: {reason}");
    }
}

/// <summary>The lines that an access log has dropped since the start, with the time and the reason of the last.</summary>
internal sealed record DroppedLines(long Count, DateTimeOffset Last, string Reason);
