using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;
using Lutra.Protocol.Http;

namespace Lutra.Client.Rest;

/// <summary>Streams a snapshot from one server.</summary>
internal sealed class RestSnapshot(
    HttpClient http, string baseAddress, string name, Func<CancellationToken, ValueTask<NodeStatus>> status, TimeProvider time)
{
    private const int PieceBytes = 128 * 1024;

    // The server may skip many deleted entries before it finds the next piece.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    // A node aborts a download whose reader pauses for this long while another one waits.
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private TimeSpan longestPause;

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(ReadOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var answer = new StreamedResponse(name, Silence, time, cancellationToken) { Consequence = " The snapshot is incomplete." };
        var isLocal = options.Consistency == Consistency.Local;
        var target = isLocal ? "/snapshot?consistency=local" : "/snapshot";
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(baseAddress + target));
        request.Options.Set(RestEndpoint.IsLocal, isLocal);
        if (options.NoWait)
            request.Headers.Add(LutraHeaders.NoWait, "true");
        using var response = await NextAsync(
            answer, stop => http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop), cancellationToken)
            .ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            var body = await answer.NextAsync(response.Content.ReadAsByteArrayAsync).ConfigureAwait(false);
            throw ProblemReader.ToException(response.StatusCode, ProblemReader.Read(body), isWrite: false, name);
        }

        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var streamScope = stream.ConfigureAwait(false);
        var piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            while (true)
            {
                var read = await NextAsync(answer, stop => stream.ReadAsync(piece, stop).AsTask(), cancellationToken).ConfigureAwait(false);
                if (read == 0)
                    yield break;
                var pausedAt = time.GetTimestamp();
                yield return piece.AsMemory(0, read);
                if (time.GetElapsedTime(pausedAt) is var pause && pause > longestPause)
                    longestPause = pause;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    // A server cannot give a reason for breaking off a response that has begun. If it has met corrupt data, its status says so.
    private async Task<T> NextAsync<T>(StreamedResponse answer, Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        try
        {
            return await answer.NextAsync(read).ConfigureAwait(false);
        }
        catch (LutraException lost) when (lost.InnerException is IOException or HttpRequestException { InnerException: IOException })
        {
            if (ExplanationOf(await HealthAsync(cancellationToken).ConfigureAwait(false), lost) is not { } explanation)
                throw;
            throw new LutraException(lost.Error, explanation, lost);
        }
    }

    private string? ExplanationOf(string? health, LutraException lost) => health switch
    {
        "ok" when longestPause >= StalledAfter =>
            $"{lost.Message} Its reader had paused for {(int)longestPause.TotalSeconds} seconds. "
            + $"After a pause of {StalledAfter.TotalSeconds} seconds, a node ends a download if another one is waiting.",
        "ok" or null => null,
        _ => $"The snapshot is incomplete, and {name} reports: {health.TrimEnd('.')}. Run 'lutra doctor'.",
    };

    /// <summary>Null if the server does not answer.</summary>
    private async Task<string?> HealthAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(StatusTimeout);
        try
        {
            return (await status(timeout.Token).ConfigureAwait(false)).Health;
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException)
        {
            return null;
        }
    }
}
