using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Lutra.Client.Connections;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Watches;

namespace Lutra.Client.Rest;

/// <summary>A watch at one server until the connection ends or the server has lost its leader.</summary>
internal sealed class RestWatch(HttpClient http, string baseAddress, string name)
{
    // The server reports progress at least this often.
    private const int ProgressSeconds = 15;
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(3 * ProgressSeconds);
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    public async IAsyncEnumerable<WatchBatch> FollowAsync(WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var answer = new StreamedResponse(name, Silence, TimeProvider.System, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(baseAddress + TargetOf(watch), AsWritten));
        request.Headers.Add(LutraHeaders.RequireLeader, "true");
        using var response = await answer.NextAsync(stop => http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop))
            .ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            var body = await answer.NextAsync(response.Content.ReadAsByteArrayAsync).ConfigureAwait(false);
            throw ProblemReader.ToException(response.StatusCode, ProblemReader.Read(body), isWrite: false, name);
        }

        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var streamScope = stream.ConfigureAwait(false);
        var events = new EventReader(PipeReader.Create(stream), HttpConnections.ResponseBytesMax, answer.NoteProgress);
        while (true)
        {
            if (await answer.NextAsync(stop => events.ReadAsync(stop).AsTask()).ConfigureAwait(false) is not { } message)
                throw new LutraException(LutraError.Unavailable, $"{name} closed the watch.");
            if (message.Name == WatchMessages.Error)
                throw ProblemReader.ToException(HttpStatusCode.ServiceUnavailable, ProblemReader.Read(message.Data), isWrite: false, name);
            yield return Read(message.Data);
        }
    }

    private static string TargetOf(WatchOperation watch)
    {
        var target = new StringBuilder("/watch");
        var parameters = new Parameters(target);
        parameters.AddRange(watch.Range);
        parameters.AddNonZero("revision", watch.From.Value);
        parameters.AddTrue("previous", watch.ReturnPrevious);
        if (watch.NoPuts)
            parameters.Add("filter", "no_puts");
        if (watch.NoDeletes)
            parameters.Add("filter", "no_deletes");
        var seconds = Math.Clamp((watch.ProgressEvery ?? TimeSpan.FromSeconds(ProgressSeconds)).TotalSeconds, 1, ProgressSeconds);
        parameters.Add("progress_seconds", ((int)seconds).ToString(CultureInfo.InvariantCulture));
        return target.ToString();
    }

    private WatchBatch Read(byte[] data)
    {
        try
        {
            var reply = JsonSerializer.Deserialize(data, LutraJson.Lenient.WatchReply) ?? throw new JsonException("null");
            return new WatchBatch(new Revision(reply.Revision), [.. reply.Events.Select(ToEvent)]);
        }
        catch (Exception broken) when (broken is JsonException or FormatException or ArgumentNullException)
        {
            throw new LutraException(LutraError.Unavailable, $"{name} sent an invalid response.", broken);
        }
    }

    private static WatchEvent ToEvent(WatchEventReply reply) => new(
        reply.Type switch
        {
            WatchEventTypes.Put => false,
            WatchEventTypes.Delete => true,
            var other => throw new FormatException($"Unknown event type '{other}'."),
        },
        ReplyReader.ToKeyValue(reply.Kv),
        reply.Previous is { } previous ? ReplyReader.ToKeyValue(previous) : null);
}
