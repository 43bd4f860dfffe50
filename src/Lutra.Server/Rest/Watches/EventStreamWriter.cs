using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Protocol;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Watches;

namespace Lutra.Server.Rest.Watches;

/// <summary>Writes Server-Sent Events (WHATWG HTML, section 9.2) to a response. A slow client makes the sender wait.</summary>
internal sealed class EventStreamWriter(RestCall call)
{
    public async Task BeginAsync(Revision revision)
    {
        var response = call.Http.Response;
        response.ContentType = MediaTypes.Events;
        response.Headers.CacheControl = "no-store";

        // Stops proxies such as nginx from buffering the messages.
        response.Headers["X-Accel-Buffering"] = "no";
        call.SetRevision(revision);
        await response.StartAsync(call.Aborted);
    }

    public async Task SendAsync(WatchBatch batch, CancellationToken cancellationToken)
    {
        var isEncoded = call.Api.Batches.TryFind(batch, out var encoded);
        using var share = await call.Client.ReserveResponseAsync(isEncoded ? encoded.Length : EncodedBatchCache.SizeOf(batch), cancellationToken);
        share?.BeginTransfer(call.Http.Abort);
        if (!isEncoded)
        {
            encoded = Encode(batch);

            // Progress messages differ between watches.
            if (!batch.Events.IsEmpty)
                call.Api.Batches.Add(batch, encoded);
        }

        await call.Http.Response.BodyWriter.WriteAsync(encoded, cancellationToken);
    }

    public async Task EndAsync(Problem problem, CancellationToken cancellationToken)
    {
        // JSON without line breaks fits into one data line.
        var (messages, data) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        using (var writer = new Utf8JsonWriter(data, LutraJson.WriterOptions))
            JsonSerializer.Serialize(writer, ProblemWriter.AsJson(problem, call.Http.Request.Scheme), LutraJson.Lenient.ProblemBody);
        WriteMessage(messages, $"event: {WatchMessages.Error}\n", data);
        await call.Http.Response.BodyWriter.WriteAsync(messages.WrittenMemory, cancellationToken);
    }

    // New buffers each time: kept ones would hold the longest message for each of thousands of watches.
    private static ReadOnlyMemory<byte> Encode(WatchBatch batch)
    {
        var (messages, data) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        if (batch.Events.IsEmpty)
            Write(messages, data, WatchMessages.Progress, batch.Revision, new WatchReply(batch.Revision.Value, []));
        for (var first = 0; first < batch.Events.Length;)
        {
            // Each message has all changes of a revision, so that a client can resume after its id.
            var revision = batch.Events[first].Current.ModRevision;
            var last = first;
            while (last < batch.Events.Length && batch.Events[last].Current.ModRevision == revision)
                last++;
            var events = new WatchEventReply[last - first];
            for (var at = first; at < last; at++)
                events[at - first] = ToReply(batch.Events[at]);
            Write(messages, data, null, revision, new WatchReply(revision.Value, events));
            first = last;
        }

        return messages.WrittenMemory;
    }

    private static void Write(ArrayBufferWriter<byte> messages, ArrayBufferWriter<byte> data, string? name, Revision revision, WatchReply reply)
    {
        data.Clear();
        using (var writer = new Utf8JsonWriter(data, LutraJson.WriterOptions))
            JsonSerializer.Serialize(writer, reply, LutraJson.Lenient.WatchReply);
        WriteMessage(messages, string.Create(CultureInfo.InvariantCulture, $"{(name is null ? "" : $"event: {name}\n")}id: {revision.Value}\n"), data);
    }

    private static void WriteMessage(ArrayBufferWriter<byte> messages, string head, ArrayBufferWriter<byte> data)
    {
        Encoding.ASCII.GetBytes(head, messages);
        messages.Write("data: "u8);
        messages.Write(data.WrittenSpan);
        messages.Write("\n\n"u8);
    }

    private static WatchEventReply ToReply(WatchEvent change) => new(
        change.IsDelete ? WatchEventTypes.Delete : WatchEventTypes.Put, change.Current.ToBody(), change.Previous?.ToBody());
}
