using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;
using Lutra.Protocol.Http;

namespace Lutra.Client.Rest;

/// <summary>Streams a snapshot from one server.</summary>
internal sealed class RestSnapshot(HttpClient http, string baseAddress, string name, Func<CancellationToken, ValueTask<NodeStatus>> status)
{
    private const int PieceBytes = 128 * 1024;

    // The server may skip many deleted entries before it finds the next piece.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    private readonly StreamedResponse answer = new(name, Silence, " The snapshot is incomplete.");

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(ReadOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        silence.CancelAfter(Silence);
        var isLocal = options.Consistency == Consistency.Local;
        var target = isLocal ? "/snapshot?consistency=local" : "/snapshot";
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(baseAddress + target));
        request.Options.Set(RestEndpoint.IsLocal, isLocal);

        // The caller tries again anyway, and a refusal tells it more than a timeout.
        request.Headers.Add(LutraHeaders.NoWait, "true");
        using var response = await NextAsync(
            () => http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, silence.Token), cancellationToken)
            .ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            var body = await answer.NextAsync(() => response.Content.ReadAsByteArrayAsync(silence.Token), cancellationToken).ConfigureAwait(false);
            throw ProblemReader.ToException(response.StatusCode, ProblemReader.Read(body), isWrite: false, name);
        }

        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var streamScope = stream.ConfigureAwait(false);
        var piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            while (true)
            {
                silence.CancelAfter(Silence);
                var read = await NextAsync(() => stream.ReadAsync(piece, silence.Token).AsTask(), cancellationToken).ConfigureAwait(false);
                if (read == 0)
                    yield break;
                yield return piece.AsMemory(0, read);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    // A server that meets corrupt data after the response has begun can only break it off. Its status has the reason.
    private async Task<T> NextAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await answer.NextAsync(call, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException lost) when (lost.InnerException is IOException or HttpRequestException { InnerException: IOException })
        {
            if (await HealthAsync(cancellationToken).ConfigureAwait(false) is not ({ } problem and not "ok"))
                throw;
            throw new LutraException(
                lost.Error, $"The snapshot is incomplete, and {name} reports: {problem.TrimEnd('.')}. Run 'lutra doctor'.", lost);
        }
    }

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
