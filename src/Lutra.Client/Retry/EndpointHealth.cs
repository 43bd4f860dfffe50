using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Lutra.Client.Connections;

namespace Lutra.Client.Retry;

/// <summary>
/// What the calls of a client have learned about its servers: which one to try first, and which ones answer. A server that accepts
/// connections but hangs is recognized by a ping before a call is sent to it, while the call can still go elsewhere. Thread-safe.
/// </summary>
internal sealed class EndpointHealth(IReadOnlyList<ILutraClient> endpoints, LutraClientOptions options)
{
    private const int PingsPerAttempt = 4;
    private const int NoAnswer = 0;
    private const int CausesMax = 5;

    // A write that cannot be repeated is sent without a ping only to a server that answered this recently.
    private static readonly TimeSpan Recently = TimeSpan.FromSeconds(10);

    private readonly long[] answeredAt = new long[endpoints.Count];
    private readonly string?[] causes = new string?[endpoints.Count];
    private readonly Detour detour = new(endpoints, options.Time, options.AttemptTimeout / PingsPerAttempt);
    private int preferred;
    private volatile bool hasAnswered;
    private volatile bool hasCauses;

    /// <summary>The index of the server that answered last, or of a healthy one while that is degraded.</summary>
    public int Preferred => detour.Around(Volatile.Read(ref preferred));

    /// <summary>Why the latest attempt at each server has failed, since the last success at any; null if none has.</summary>
    public string? Causes => string.Join(' ', causes.OfType<string>().Distinct().Take(CausesMax)) is { Length: > 0 } all ? all : null;

    public void Succeeded(int index, bool wasFirstChoice)
    {
        if (hasCauses)
        {
            hasCauses = false;
            Array.Clear(causes);
        }

        // Calls return from a detour, because the server that they have left may be the nearest.
        // A first choice was the preferred server or a detour, which may have changed since.
        if (!wasFirstChoice && !detour.LeadsTo(index))
            Volatile.Write(ref preferred, index);
        Answered(index);
    }

    /// <summary>The server responded, if only with an error.</summary>
    public void Answered(int index)
    {
        hasAnswered = true;
        Volatile.Write(ref answeredAt[index], Math.Max(options.Time.GetTimestamp(), NoAnswer + 1));
    }

    /// <summary>The next call starts at another server, unless a concurrent call has already chosen one.</summary>
    /// <param name="cause">Null if the attempt ended without a reason, as when it was cancelled.</param>
    public void Failed(int index, int next, LutraException? cause)
    {
        if (cause is not null)
        {
            causes[index] = cause.Message;
            hasCauses = true;
        }

        Volatile.Write(ref answeredAt[index], NoAnswer);
        detour.Failed(index);
        if (detour.Around(index) == index)
            Interlocked.CompareExchange(ref preferred, next, index);
    }

    /// <summary>
    /// Pings a server before a call, if the call would otherwise be lost on a hanging one. Throws <see cref="LutraException"/>
    /// (<see cref="LutraError.Unavailable"/>) if it does not answer in time, or is degraded while another is healthy.
    /// </summary>
    /// <param name="round">How often all servers have failed: slow ones get more time in each round.</param>
    public async ValueTask CheckAsync(int index, CallSafety safety, int round, CancellationToken cancellationToken)
    {
        if (endpoints[index] is not IPingable server || !NeedsPing(index, safety))
            return;
        var patience = options.AttemptTimeout / PingsPerAttempt * Math.Min(1 << Math.Min(round, PingsPerAttempt), PingsPerAttempt);
        using var late = new CancellationTokenSource(patience, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await server.PingAsync(either.Token).ConfigureAwait(false);
            Answered(index);
        }
        catch (OperationCanceledException silent) when (!cancellationToken.IsCancellationRequested)
        {
            var name = Endpoints.Name(options.Endpoints[index]);
            throw new LutraException(
                LutraError.Unavailable, string.Create(CultureInfo.InvariantCulture, $"{name} did not respond within {patience.TotalSeconds:0.##} seconds."), silent);
        }

        if (round == 0 && await detour.AroundAsync(index, cancellationToken).ConfigureAwait(false) != index)
            throw new LutraException(LutraError.Unavailable, $"{Endpoints.Name(options.Endpoints[index])} is slow or has no leader.");
    }

    /// <summary>
    /// Whether more waiting is pointless: no server has ever answered this client, and in the last round all were absent.
    /// </summary>
    /// <param name="absent">How many attempts in a row ended with <see cref="IsAbsent"/>.</param>
    public bool IsHopeless(int absent, long callStarted) =>
        !hasAnswered && absent >= endpoints.Count && options.Time.GetElapsedTime(callStarted) >= (options.ConnectTimeout ?? options.Timeout);

    /// <summary>
    /// Whether the server refuses or closes connections, has an unknown name or fails the TLS handshake. That is a wrong address or a stopped server,
    /// not an election.
    /// </summary>
    public static bool IsAbsent(LutraException? failure)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is AuthenticationException or ConnectionRejectedException or SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.NoData })
                return true;
        }

        return false;
    }

    private bool NeedsPing(int index, CallSafety safety)
    {
        var last = Volatile.Read(ref answeredAt[index]);
        return safety == CallSafety.WriteOnce
            ? last == NoAnswer || options.Time.GetElapsedTime(last) > Recently
            : last == NoAnswer && endpoints.Count > 1;
    }
}
