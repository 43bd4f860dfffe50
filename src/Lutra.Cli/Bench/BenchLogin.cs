using Lutra.Client;

namespace Lutra.Cli.Bench;

/// <summary>One login for all connections.</summary>
/// <param name="user">May be null.</param>
internal sealed class BenchLogin(ILutraClient client, ClientCredentials? user)
{
    private readonly Lock gate = new();
    private Task renewal = Task.CompletedTask;
    private volatile string? token;

    /// <summary>Null if no user was given or authentication is off.</summary>
    public string? Token => token;

    /// <summary>Logs in. Concurrent callers share one login.</summary>
    public Task RenewAsync(CancellationToken cancellationToken)
    {
        lock (gate)
            return renewal.IsCompleted ? renewal = LoginAsync(cancellationToken) : renewal;
    }

    private async Task LoginAsync(CancellationToken cancellationToken)
    {
        try
        {
            token = user is null ? null : await client.Users.LoginAsync(user.User, user.Password, cancellationToken);
        }
        catch (LutraException needless) when (needless.Error == LutraError.AuthNotEnabled)
        {
            token = null;
        }
    }
}
