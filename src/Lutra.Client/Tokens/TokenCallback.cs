using System.Text.Json;

namespace Lutra.Client.Tokens;

/// <summary>
/// Caches the token of a callback, and replaces it in the background while it is still valid, so that a slow issuer does not delay the
/// renewal of a lease. Calls drive this instead of a timer: an idle client asks for nothing, and there is nothing to dispose.
/// </summary>
internal sealed class TokenCallback(string name, Func<CancellationToken, Task<string>> callback, TimeProvider time) : TokenSource(name)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    // Limits the load on an issuer that fails, or whose tokens are refused.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private Task<string?>? fetching;
    private Task pause = Task.CompletedTask;
    private string? token;
    private long fetched;
    private DateTimeOffset expiresAt;
    private DateTimeOffset renewAt;
    private Exception? failure;

    public override long Generation
    {
        get
        {
            lock (gate)
                return IsValid ? fetched : fetched + 1;
        }
    }

    public override string? Fault
    {
        get
        {
            lock (gate)
                return IsValid || (fetching is null && failure is null) ? null : DescribeFault();
        }
    }

    private bool IsValid => token is not null && time.GetUtcNow() < expiresAt;

    public override async ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        Task<string?> next;
        lock (gate)
        {
            if (IsValid && time.GetUtcNow() < renewAt)
                return token!;
            next = fetching ??= Task.Run(FetchAsync, CancellationToken.None);
            if (IsValid)
                return token!;
        }

        if (await next.WaitAsync(cancellationToken).ConfigureAwait(false) is { } obtained)
            return obtained;

        // With this error, calls and watches try again, and so outlast an outage of the issuer.
        lock (gate)
            throw new LutraException(LutraError.Unavailable, DescribeFault(), failure);
    }

    // A watch is refused when the token that opened it expires. That must not discard a newer token.
    public override void Invalidate(long generation)
    {
        lock (gate)
        {
            if (generation >= fetched)
                token = null;
        }
    }

    // Returns null after a failure, which may have no caller to observe an exception.
    private async Task<string?> FetchAsync()
    {
        await pause.ConfigureAwait(false);
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            var obtained = Parse(await callback(timeout.Token).ConfigureAwait(false))
                ?? throw new FormatException($"It must return one token of less than {LengthMax / 1024} KiB, and nothing else.");
            Complete(obtained, null);
            return obtained;
        }
        catch (Exception thrown)
        {
            Complete(null, timeout.IsCancellationRequested ? new TimeoutException("It took longer than a minute.", thrown) : thrown);
            return null;
        }
    }

    private void Complete(string? obtained, Exception? thrown)
    {
        lock (gate)
        {
            var now = time.GetUtcNow();
            if (obtained is not null)
            {
                token = obtained;
                fetched++;

                // If a new token seems to have expired, this machine's clock may be wrong. It is used until a server refuses it.
                expiresAt = ExpiryOf(obtained) is { } expiry && expiry > now ? expiry : DateTimeOffset.MaxValue;
            }

            renewAt = now + ((expiresAt - now) / 2);
            failure = thrown;
            pause = Task.Delay(Pause, time);
            fetching = null;
        }
    }

    private string DescribeFault()
    {
        var subject = fetched == 0 ? $"The {Name}" : $"The token has expired or was refused, and the {Name}";
        return failure is null ? $"{subject} has not finished." : $"{subject} failed: {failure.Message}";
    }

    // Returns null unless the token is a JWT with an expiry. Only servers verify it.
    private static DateTimeOffset? ExpiryOf(string token)
    {
        if (token.Split('.') is not [_, var payload, _])
            return null;
        try
        {
            var base64 = payload.Replace('-', '+').Replace('_', '/').PadRight((payload.Length + 3) / 4 * 4, '=');
            using var claims = JsonDocument.Parse(Convert.FromBase64String(base64));
            return claims.RootElement.TryGetProperty("exp", out var seconds)
                ? DateTimeOffset.UnixEpoch.AddSeconds(seconds.GetDouble())
                : null;
        }
        catch (Exception malformed) when (malformed is FormatException or JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
