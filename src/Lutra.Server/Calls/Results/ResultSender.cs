using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api.Results;

namespace Lutra.Server.Calls.Results;

/// <summary>
/// Sends a result of any size in bounded memory, for gRPC, the gateway and REST. Most responses begin with their size or count, so the keys
/// are measured first, and encoded on the way while there is memory to spare. Otherwise they are read once more, one reserved chunk at a time.
/// </summary>
/// <param name="reader">Reads the deferred keys of the result, and is disposed with the sender.</param>
/// <param name="aborted">Cancelled when the client is gone.</param>
internal sealed class ResultSender(ResultReader reader, ResultFormat format, ClientAccount client, CancellationToken aborted)
    : IKeySink, IDisposable
{
    private Phase phase = Phase.Streaming;
    private ResultPart current = null!;

    // The size of the keys that are encoded and not flushed, and the size that they may have.
    private long usedBytes;
    private long allowedBytes;
    private Reservation? memory;

    // While streaming: the keys of the current part so far and in this chunk, and the size of the key that did not fit.
    private long partKeys;
    private int chunkKeys;
    private long wantedBytes;

    private enum Phase
    {
        Buffering,
        Measuring,
        Streaming,
    }

    public ResultPart Root { get; } = new(reader.Result);

    public bool ReadsValues => phase != Phase.Measuring || format.MeasuresValues;

    /// <summary>Finds the sizes and counts of all parts. A format that does not begin with them can do without.</summary>
    public ValueTask MeasureAsync()
    {
        (phase, allowedBytes) = (Phase.Buffering, client.Accounts.Streams.UnreservedResponseBytesMax / format.Output.Expansion);
        return MeasureAsync(Root);
    }

    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    public async ValueTask SendAsync()
    {
        if (phase == Phase.Measuring)
            phase = Phase.Streaming;
        await WriteAsync(Root);
        format.Output.EndResult();
        reader.Dispose();
        if (memory is not null)
            await FlushAsync();
    }

    public void Dispose()
    {
        Root.DiscardEncoded();
        memory?.Dispose();
        reader.Dispose();
    }

    public bool TryAdd(in FoundKey found)
    {
        var sizeBytes = format.SizeBytes(found);
        if (phase == Phase.Streaming)
        {
            wantedBytes = usedBytes + sizeBytes > allowedBytes || chunkKeys == format.ChunkKeysMax ? sizeBytes : 0;
            if (wantedBytes > 0)
                return false;
            usedBytes += sizeBytes;
            chunkKeys++;
            format.Encode(current, found, isFirst: partKeys++ == 0);
            return true;
        }

        if (phase == Phase.Buffering && TryBuffer(sizeBytes))
            format.Encode(current, found, isFirst: current.Keys == 0);
        current.Keys++;
        current.KeyBytes += sizeBytes;
        current.LastModRevision = found.ModRevision;
        return true;
    }

    public void Discard()
    {
        StopBuffering();
        (current.Keys, current.KeyBytes) = (0, 0);
    }

    private async ValueTask MeasureAsync(ResultPart part)
    {
        current = part;
        foreach (var key in part.InlineKeys)
            TryAdd(FoundKey.Of(key));
        if (part.Cursor is { } cursor)
            await reader.ReadAllAsync(cursor, this, aborted);
        part.KeysWereRead();
        foreach (var inner in part.Parts)
            await MeasureAsync(inner);
    }

    private bool TryBuffer(int sizeBytes)
    {
        usedBytes += sizeBytes;
        if (usedBytes <= allowedBytes)
            return true;
        allowedBytes = Math.Max(usedBytes, Math.Min(2 * allowedBytes, allowedBytes + AdmissionLimits.ChunkBytes));
        var bytes = allowedBytes * format.Output.Expansion;
        if (usedBytes <= AdmissionLimits.BufferedResponseBytes
            && (memory?.TryGrow(bytes) ?? (memory = client.TryReserveResponse(bytes)) is not null))
            return true;
        StopBuffering();
        return false;
    }

    private void StopBuffering()
    {
        phase = Phase.Measuring;
        Root.DiscardEncoded();
        ReleaseMemory();
    }

    private async ValueTask WriteAsync(ResultPart part)
    {
        format.Begin(part);
        if (phase == Phase.Streaming)
            await StreamKeysAsync(part);
        format.WriteKeys(part, areLast: true);
        foreach (var inner in part.Parts)
            await WriteAsync(inner);
        format.End(part);
    }

    private async ValueTask StreamKeysAsync(ResultPart part)
    {
        (current, partKeys) = (part, 0);
        foreach (var key in part.InlineKeys)
        {
            while (!TryAdd(FoundKey.Of(key)))
                await NextChunkAsync();
        }

        if (part.Cursor is not { } cursor)
            return;
        for (cursor.Rewind(); !cursor.IsDone;)
        {
            await reader.ReadSliceAsync(cursor, this, aborted);
            if (wantedBytes > 0)
                await NextChunkAsync();
        }

        part.KeysWereRead();
    }

    private async ValueTask NextChunkAsync()
    {
        if (usedBytes > 0)
        {
            format.WriteKeys(current, areLast: false);
            await FlushAsync();
        }

        ReleaseMemory();
        allowedBytes = Math.Max(
            wantedBytes, current.KeyBytes is > 0 and < AdmissionLimits.ChunkBytes ? current.KeyBytes : AdmissionLimits.ChunkBytes);
        memory = await client.ReserveResponseAsync(allowedBytes * format.Output.Expansion, aborted);
        wantedBytes = 0;
    }

    private async ValueTask FlushAsync()
    {
        reader.Work?.BeginTransfer(format.Output.Abort);
        if (!await format.Output.FlushAsync(memory, aborted))
        {
            format.Output.Abort();
            throw new OperationCanceledException(aborted);
        }

        reader.Work?.EndTransfer();
    }

    private void ReleaseMemory()
    {
        memory?.Dispose();
        (memory, usedBytes, allowedBytes, chunkKeys) = (null, 0, 0, 0);
    }
}
