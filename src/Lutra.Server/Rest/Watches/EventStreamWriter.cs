using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Node.Admission;
using Lutra.Node.Watches;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Watches;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Keys;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Rest.Watches;

/// <summary>Writes Server-Sent Events (WHATWG HTML, section 9.2) to a response. A slow client makes the sender wait.</summary>
internal sealed class EventStreamWriter(RestCall call)
{
    // The last batch was partial, so its message has not ended.
    private bool isWithinMessage;

    public async Task BeginAsync(Revision revision)
    {
        var response = call.Http.Response;
        response.ContentType = $"{MediaTypes.Events}; charset=utf-8";
        response.Headers.CacheControl = "no-store";

        // Stops proxies such as nginx from buffering the messages.
        response.Headers["X-Accel-Buffering"] = "no";
        call.SetRevision(revision);
        await response.StartAsync(call.Aborted);
    }

    public async ValueTask SendAsync(SharedBatch shared, CancellationToken cancellationToken)
    {
        var encoded = isWithinMessage ? Encode(shared.Batch, isContinued: true) : shared.Encoded(static batch => Encode(batch, isContinued: false));
        isWithinMessage = shared.Batch.IsPartial;
        call.Count().Add(LoadCount.Events, shared.Batch.Events.Length);
        call.Count().Add(LoadCount.SentBytes, encoded.Length);
        for (var at = 0; at < encoded.Length; at += EventChunks.CopiedBytes)
        {
            var chunk = await EventChunks.TakeAsync(encoded, at, EventChunks.CopiedBytes, call.Client, cancellationToken);
            await call.Http.Response.BodyWriter.WriteAsync(chunk, cancellationToken);
        }
    }

    public async Task EndAsync(Problem problem, CancellationToken cancellationToken)
    {
        // A client discards an incomplete message, and gets the reason when it reconnects.
        if (isWithinMessage)
            return;

        // JSON without line breaks fits into one data line.
        var json = JsonSerializer.Serialize(ProblemWriter.AsJson(problem, call.Http.Request.Scheme), LutraJson.Lenient.ProblemBody);
        var message = Encoding.UTF8.GetBytes($"event: {WatchMessages.Error}\ndata: {json}\n\n");
        await call.Http.Response.BodyWriter.WriteAsync(message, cancellationToken);
    }

    /// <summary>Each message is a <see cref="WatchReply"/> with all changes of a revision, so that a client can resume after its id.</summary>
    /// <param name="isContinued">The first message began in an earlier batch.</param>
    private static byte[] Encode(WatchBatch batch, bool isContinued)
    {
        var messages = new SegmentedBuffer();
        var revision = batch.Events is [var first, ..] ? first.Current.ModRevision : batch.Revision;
        if (batch.Events.IsEmpty)
            Encoding.ASCII.GetBytes($"event: {WatchMessages.Progress}\n", messages);
        if (!isContinued)
            BeginMessage(messages, revision);
        using var writer = new Utf8JsonWriter(messages, LutraJson.WriterOptions);
        foreach (var change in batch.Events)
        {
            if (change.Current.ModRevision != revision)
            {
                revision = change.Current.ModRevision;
                EndMessage(messages);
                BeginMessage(messages, revision);
            }
            else if (isContinued)
            {
                messages.Write(","u8);
            }

            JsonSerializer.Serialize(writer, ToReply(change), LutraJson.Lenient.WatchEventReply);
            writer.Reset();
            isContinued = true;
        }

        if (!batch.IsPartial)
            EndMessage(messages);
        var encoded = GC.AllocateUninitializedArray<byte>(messages.Length);
        messages.Read(encoded);
        return encoded;
    }

    private static void BeginMessage(SegmentedBuffer messages, Revision revision) => Encoding.ASCII.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"id: {revision.Value}\ndata: {{\"revision\":{revision.Value},\"events\":["), messages);

    private static void EndMessage(SegmentedBuffer messages) => messages.Write("]}\n\n"u8);

    private static WatchEventReply ToReply(WatchEvent change) => new(
        change.IsDelete ? WatchEventTypes.Delete : WatchEventTypes.Put, change.Current.ToBody(), change.Previous?.ToBody());
}
