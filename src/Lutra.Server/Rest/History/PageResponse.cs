using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Node.Admission;
using Lutra.Node.Api.Calls;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Rest.Replies;

namespace Lutra.Server.Rest.History;

/// <summary>The response with one page. Its memory is reserved before that of the read is released, and until the client has received it.</summary>
internal sealed class PageResponse(RestCall call) : IDisposable
{
    private Reservation? memory;

    /// <summary>Read the page through this.</summary>
    public ILutraHistory History => call.Node.History is var history && history is CallerHistory local ? local.With(ReserveAsync) : history;

    public async Task SendAsync<T>(T body, JsonTypeInfo<T> type)
    {
        var output = new RestOutput(call.Http.Response, MediaTypes.Json);
        using (var json = new Utf8JsonWriter(output.Body, LutraJson.WriterOptions))
            JsonSerializer.Serialize(json, body, type);
        output.EndResult();
        if (memory is not null)
            await output.FlushAsync(memory, call.Aborted);
    }

    public void Dispose() => memory?.Dispose();

    private async ValueTask ReserveAsync(IEnumerable<KeyValue?> keys) => memory = await call.Client.ReserveResponseAsync(
        keys.OfType<KeyValue>().Sum(static each => (long)each.Key.Length + each.Value.Length + KeyJsonFormat.SizeBytes(each.Key.Span, each.Value.Span)), call.Aborted);
}
