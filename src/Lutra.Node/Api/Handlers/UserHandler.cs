using System.Security.Cryptography;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Admission;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>Takes changes of users and roles, and checks passwords and tokens.</summary>
internal sealed class UserHandler(NodeLoop loop, LutraNodeOptions options, WriteHandler writes, ReadHandler reads)
{
    private const int TriesMax = 8;
    private const int DrawnLetters = 16;
    private const string Letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private readonly PasswordHashing passwords = new(options.BcryptCost);

    public FailedLogins FailedLogins { get; } = new();

    public AuthState State => loop.Replica?.Keyspace.Auth ?? AuthState.Initial;

    /// <summary>Whether authentication is enabled and the caller is not root.</summary>
    public bool IsRestricted(in Caller caller) => State is { IsEnabled: true } state && state.CheckRoot(caller) is not null;

    public async ValueTask<AuthChangeResult> ChangeAsync(AuthChange change, Caller caller, ClientAccount client, CancellationToken cancellationToken)
    {
        var command = await CommandOfAsync(change, client, cancellationToken).ConfigureAwait(false);
        await writes.WaitForFeatureLevelAsync(KeyspaceLimits.AuthFeatureLevel, cancellationToken).ConfigureAwait(false);
        return (AuthChangeResult)await writes.Write(command, default, caller).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<OperationResult> ReplaceAsync(ReplaceAccountsCommand command, Caller caller, CancellationToken cancellationToken)
    {
        await writes.WaitForFeatureLevelAsync(KeyspaceLimits.AuthFeatureLevel, cancellationToken).ConfigureAwait(false);
        return await writes.Write(command, default, caller).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Checks a password and returns the newest state in which it was valid. Throws <see cref="LutraException"/>: login failed. An unknown
    /// user takes as long.
    /// </summary>
    public async ValueTask<AuthState> CheckPasswordAsync(string name, string password, ClientAccount client, CancellationToken cancellationToken)
    {
        var state = State;
        var user = state.Users.GetValueOrDefault(name);
        var hash = user is { NoPassword: false } ? user.PasswordHash : null;
        var isRight = await passwords.VerifyAsync(name, password, hash, client, cancellationToken).ConfigureAwait(false);
        if (!isRight)
            FailedLogins.Add(user?.Name, client);

        // The check is slow, and other users may have changed meanwhile.
        if (State is var now && now.Users.GetValueOrDefault(name)?.PasswordHash == user?.PasswordHash)
            state = now;
        return isRight ? state : throw new LutraException(LutraError.LoginFailed, "Authentication failed: invalid user name or password.");
    }

    /// <inheritdoc cref="KeyspaceStore.CallerOf"/>
    public Caller CallerOf(string name, AuthState auth) => loop.Replica?.Keyspace.CallerOf(name, auth) ?? Caller.User(name, auth.Revision);

    /// <summary>Without a majority, logins are checked against the users that this node knows, as local reads are.</summary>
    public bool LogsInLocally =>
        reads.IsCutOff && State.IsEnabled && loop.Replica is { Storage: { IsReplaying: false, IsAuthStateBehind: false } };

    /// <summary>Creates a token that is valid on every node, or only on this one if it <see cref="LogsInLocally"/>.</summary>
    public async ValueTask<string> LoginAsync(string name, string password, ClientAccount client, CancellationToken cancellationToken)
    {
        if (LogsInLocally)
        {
            var known = await CheckPasswordAsync(name, password, client, cancellationToken).ConfigureAwait(false);
            var token = $"{RandomNumberGenerator.GetString(Letters, DrawnLetters)}.0";
            loop.Replica!.State.Tokens.Applied([new TokenIssued(name, token) { Login = new(default, TimeMillis: long.MaxValue) }]);

            // Otherwise the user's tokens may have been revoked just before this one was added.
            if (LogsInLocally && ReferenceEquals(known, State))
                return token;
        }

        await reads.UpToDate().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        for (var tries = 1; ; tries++)
        {
            if (!State.IsEnabled)
                throw new LutraException(LutraError.AuthNotEnabled, "Authentication is not enabled, so no login is needed.");
            var seen = await CheckPasswordAsync(name, password, client, cancellationToken).ConfigureAwait(false);
            try
            {
                var command = new GrantTokenCommand(name, RandomNumberGenerator.GetString(Letters, DrawnLetters), CallerOf(name, seen).AuthRevision);
                var granted = await writes.Write(command, default, Caller.Inside).AsTask().WaitAsync(cancellationToken)
                    .ConfigureAwait(false);
                return TokenText.WithRandomPart(((GrantTokenResult)granted).Token, command.RandomPart);
            }
            catch (LutraException changed) when (changed.Error == LutraError.AuthRevisionOld && tries < TriesMax)
            {
                // Users changed during the check, so the password may have changed.
            }
        }
    }

    /// <summary>The user of a token, or null if it is unknown or expired.</summary>
    public async ValueTask<string?> UserOfTokenAsync(string token, CancellationToken cancellationToken)
    {
        if (loop.Replica is not { } replica)
            throw new LutraException(LutraError.Unavailable, "This node does not belong to a cluster yet.");
        if (replica.State.Tokens.Use(token) is { } user)
            return user;

        // This node may not have applied the entry that granted or renewed the token yet, or may have applied it since the first lookup.
        if (token.Length > SimpleTokens.TokenLengthMax || TokenText.IndexOf(token) is not { } index)
            return null;
        if (index > replica.Keyspace.Applied.Index.Value || replica.Storage.IsReplaying)
            await reads.UpToDate().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (replica.State.Tokens.Use(token) is null && !reads.IsCutOff && replica.State.Tokens.UserInDoubt(token) is { } doubted)
            await WriteAsync(doubted, new SessionNotice(index, Ends: false), cancellationToken).ConfigureAwait(false);
        return replica.State.Tokens.Use(token);
    }

    /// <summary>The same without waiting.</summary>
    public string? UserOfToken(string token) => loop.Replica?.State.Tokens.Use(token);

    /// <inheritdoc cref="SimpleTokens.IsDueForRenewal"/>
    public bool IsDueForRenewal(string token) => loop.Replica?.State.Tokens.IsDueForRenewal(token) ?? false;

    /// <summary>Renews or ends a simple token at every node.</summary>
    /// <returns>False if it is no valid token of that kind.</returns>
    public async ValueTask<bool> ChangeSessionAsync(string token, bool ends, CancellationToken cancellationToken)
    {
        if (UserOfToken(token) is not { } user)
            return false;
        if (TokenText.IndexOf(token) is { } login and > 0)
            await WriteAsync(user, new SessionNotice(login, ends), cancellationToken).ConfigureAwait(false);
        else if (ends)
            loop.Replica!.State.Tokens.Forget(token);
        return true;
    }

    private async Task WriteAsync(string user, SessionNotice notice, CancellationToken cancellationToken)
    {
        var command = new GrantTokenCommand(user, notice.ToString(), CallerOf(user, State).AuthRevision) { IsHashed = true };
        await writes.Write(command, default, Caller.Inside).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<AuthCommand> CommandOfAsync(AuthChange change, ClientAccount client, CancellationToken cancellationToken) => change switch
    {
        EnableAuth => new EnableAuthCommand(),
        DisableAuth => new DisableAuthCommand(),
        AddUser { Password: null } add => new AddUserCommand(add.Name, "", NoPassword: true),
        AddUser add => new AddUserCommand(add.Name, await passwords.HashAsync(add.Password, client, cancellationToken).ConfigureAwait(false), NoPassword: false),
        AddUserWithHash add => new AddUserCommand(add.Name, add.PasswordHash, NoPassword: false),
        DeleteUser delete => new DeleteUserCommand(delete.Name),
        SetPassword { Password: "" } set => new SetPasswordCommand(set.Name, ""),
        SetPassword set => new SetPasswordCommand(set.Name, await passwords.HashAsync(set.Password, client, cancellationToken).ConfigureAwait(false)),
        SetPasswordHash set => new SetPasswordCommand(set.Name, set.PasswordHash),
        GrantRole grant => new GrantRoleCommand(grant.User, grant.Role),
        RevokeRole revoke => new RevokeRoleCommand(revoke.User, revoke.Role),
        AddRole add => new AddRoleCommand(add.Name),
        DeleteRole delete => new DeleteRoleCommand(delete.Name),
        GrantPermission grant => new GrantPermissionCommand(grant.Role, grant.Permission),
        RevokePermission revoke => new RevokePermissionCommand(revoke.Role, revoke.Range),
    };
}
