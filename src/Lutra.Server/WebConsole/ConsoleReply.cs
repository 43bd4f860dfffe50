using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Replies;

namespace Lutra.Server.WebConsole;

/// <summary>Sends a response that may have megabytes within the node's memory limit.</summary>
internal static class ConsoleReply
{
    public static Task SendAsync<T>(RestCall call, T value, JsonTypeInfo<T> shape) =>
        SendAsync(call, json =>
        {
            JsonSerializer.Serialize(json, value, shape);
            return Task.CompletedTask;
        });

    /// <param name="write">What it holds is garbage by the time the response waits for a slow client.</param>
    public static async Task SendAsync(RestCall call, Func<Utf8JsonWriter, Task> write)
    {
        var output = new RestOutput(call.Http.Response, MediaTypes.Json);
        try
        {
            await using (var json = new Utf8JsonWriter(output.Body, LutraJson.WriterOptions))
                await write(json);
            using var sending = await call.Client.ReserveResponseAsync(output.Body.Length, call.Aborted);
            output.EndResult();
            if (sending is not null)
                await output.FlushAsync(sending, call.Aborted);
        }
        finally
        {
            output.Body.Clear();
        }
    }
}
