using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Rest.Health;

namespace Lutra.Hosting;

/// <summary>Implements <c>--initial-root-password</c>: enables authentication if it is disabled when the node starts.</summary>
/// <param name="reset">Null unless the operator has asked for one.</param>
internal sealed class AuthBootstrap(LutraNode node, string password, Action<string> log, PasswordReset? reset = null)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly TaskCompletionSource enabled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string lastError = "";

    public Task Enabled => enabled.Task;

    public ReadinessCheck Readiness => new("authentication", _ => new(Enabled.IsCompleted ? null : $"authentication is not enabled yet. {lastError}".TrimEnd()));

    /// <summary>Retries until it succeeds or is cancelled. Does not throw.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!await TryAsync(cancellationToken))
                await Task.Delay(RetryInterval, cancellationToken);
            enabled.SetResult();
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!await EnableAsync(cancellationToken))
                return false;
            if (reset is not null)
                await reset.RunAsync(password, cancellationToken);
            return true;
        }
        catch (LutraException refused)
        {
            lastError = refused.Message.ReplaceLineEndings(" ");
            return false;
        }
    }

    // All nodes do this at once. They act as anonymous callers, so the first to enable authentication ends the changes of the others.
    private async Task<bool> EnableAsync(CancellationToken cancellationToken)
    {
        if ((await node.Users.StatusAsync(cancellationToken)).IsEnabled)
            return true;

        // An existing root may have been created without a password, and then cannot be given one.
        var users = node.As(Caller.Nobody).Users;
        if (node.Auth.Users.GetValueOrDefault(AuthState.Root) is { NoPassword: true })
            await users.ChangeAsync(new DeleteUser(AuthState.Root), cancellationToken);
        var exists = node.Auth.Users.ContainsKey(AuthState.Root);
        AuthChange change = exists ? new SetPassword(AuthState.Root, password) : new AddUser(AuthState.Root, password);
        await users.ChangeAsync(change, cancellationToken);
        await users.ChangeAsync(new GrantRole(AuthState.Root, AuthState.Root), cancellationToken);
        await users.ChangeAsync(new EnableAuth(), cancellationToken);
        log($"Enabled authentication. The user root has the password from {node.Options.Names[OptionTable.InitialRootPassword]}.");
        return node.Auth.IsEnabled;
    }
}
