using System.Collections.Concurrent;
using Lutra.Client.Tokens;

namespace Lutra.Client.Login;

/// <summary>
/// The client's access tokens, one per server. Logs in when a token is first needed and again when it has expired. Thread-safe; concurrent
/// calls share one login.
/// </summary>
internal sealed class LoginSession(ClientCredentials credentials)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<string>>> tokens = new(StringComparer.Ordinal);
    private int logins;

    public ClientCredentials Credentials => credentials;

    /// <summary>How long a login may take. It continues when the calls that wait for it give up.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many logins have succeeded, or found that authentication is disabled.</summary>
    public int Logins => Volatile.Read(ref logins);

    /// <summary>Null without credentials.</summary>
    public static LoginSession? Of(ClientCredentials? credentials) => credentials is null ? null : new(credentials);

    /// <summary>The token for a server; null if it needs none.</summary>
    /// <param name="login">Logs in and returns the token, or an empty string if authentication is disabled.</param>
    public async ValueTask<string?> TokenAsync(string server, Func<ClientCredentials, Task<string>> login, CancellationToken cancellationToken)
    {
        if (credentials.Tokens is { } source)
            return await source.GetAsync(cancellationToken).ConfigureAwait(false);
        var token = tokens.GetOrAdd(server, _ => new Lazy<Task<string>>(() => CountAsync(login(credentials))));
        try
        {
            return await token.Value.WaitAsync(cancellationToken).ConfigureAwait(false) is { Length: > 0 } known ? known : null;
        }
        catch (Exception) when (token.Value.IsFaulted || token.Value.IsCanceled)
        {
            tokens.TryRemove(new(server, token));
            throw;
        }
    }

    /// <summary>Identifies the token that the next call to a server will use.</summary>
    public TokenOrigin LoginAt(Uri endpoint) => new(tokens.GetValueOrDefault(ServerOf(endpoint)), credentials.Tokens?.Generation ?? 0);

    /// <summary>
    /// Drops the token that a server rejected, but not one that another call has fetched since.
    /// </summary>
    /// <param name="origin">The result of <see cref="LoginAt"/> before the call.</param>
    public void Forget(Uri endpoint, TokenOrigin? origin)
    {
        credentials.Tokens?.Invalidate(origin?.Generation ?? 0);
        var used = origin?.Login;
        var server = ServerOf(endpoint);
        if (used is null && tokens.TryGetValue(server, out var begun) && begun is { IsValueCreated: true, Value.IsCompleted: true })
            used = begun;
        if (used is not null)
            tokens.TryRemove(new(server, used));
    }

    /// <summary>The key under which a server's token is stored: the address for logins.</summary>
    public static string ServerOf(Uri endpoint) => endpoint.AbsoluteUri.TrimEnd('/');

    /// <summary>Whether a new login may help.</summary>
    public static bool IsOver(LutraError error) => error is LutraError.InvalidToken or LutraError.AuthRevisionOld or LutraError.UserRequired;

    private async Task<string> CountAsync(Task<string> login)
    {
        var token = await login.ConfigureAwait(false);
        Interlocked.Increment(ref logins);
        return token;
    }
}

/// <param name="Login">A finished or running login; null if the call will start one.</param>
/// <param name="Generation">See <see cref="TokenSource.Generation"/>.</param>
internal readonly record struct TokenOrigin(Lazy<Task<string>>? Login, long Generation);
