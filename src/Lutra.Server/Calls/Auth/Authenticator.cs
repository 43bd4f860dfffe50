using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Host;
using Lutra.Node.Model;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth.Workloads;
using Lutra.Server.Transport.Tls;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Authenticates the callers of all APIs by token, password or certificate. While authentication is disabled everybody is anonymous,
/// or is refused if there is a <see cref="Demand"/>.
/// </summary>
internal sealed class Authenticator : IDisposable
{
    private const string NotCaughtUp = "This node has not caught up with a cluster yet; see its log. Nothing was changed.";

    private readonly AuthOptions options;
    private readonly Jwt? jwt;
    private readonly PasswordCache passwords;

    /// <exception cref="FormatException">The keys for signed tokens are invalid.</exception>
    public Authenticator(AuthOptions options)
    {
        this.options = options;
        jwt = options.Jwt is { } given ? new Jwt(given, options.Time) : null;
        passwords = new PasswordCache(options.Time);
    }

    /// <summary>Null if the store may be open.</summary>
    public UsersDemand? Demand { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="AuthOptions.CertificatesNameUsers"/>
    public bool CertificatesNameUsers => options.CertificatesNameUsers;

    /// <summary>Whether every caller is anonymous and may do everything, so that credentials need not be read.</summary>
    public bool IsOpen(LutraNode node) => Demand is null && !IsBootstrapping(node) && node is { HasCaughtUp: true, Auth.IsEnabled: false };

    /// <summary>From now on, refuses clients while authentication is disabled.</summary>
    public void Require(LutraNode node, UsersDemand demand)
    {
        Demand = demand;
        node.Lifecycle.Users.Require(demand);
    }

    /// <summary>Why clients are refused for lack of users, or null.</summary>
    public string? RefusalOf(LutraNode node) => node.Auth.IsEnabled || IsBootstrapping(node) ? null : Demand?.Refusal(node.Options);

    /// <summary>
    /// Returns the node limited to the caller's permissions. A restarted node first catches up, since its stored users may be outdated.
    /// Throws <see cref="LutraException"/>: invalid token, login failed, unavailable. A caller without credentials is anonymous.
    /// </summary>
    /// <param name="showsData">False for calls that only report the state of this node.</param>
    public ValueTask<CallerNode> AuthenticateAsync(LutraNode node, ClientAccount client, in RequestCredentials credentials, bool showsData, CancellationToken stop)
    {
        return node.HasCaughtUp && !IsBootstrapping(node) && (Demand is null || node.Auth.IsEnabled)
            ? AuthenticateAsync(node, client, credentials, stop)
            : SlowAsync(credentials);

        async ValueTask<CallerNode> SlowAsync(RequestCredentials given)
        {
            await node.CatchUpAsync(showsData, stop);
            if (showsData && AwaitsUsers(node))
                throw NoUsersYet(node);

            // A node that waits for its cluster may still say so.
            if ((showsData || node.HasCaughtUp) && RefusalOf(node) is { } refusal)
                throw new LutraException(LutraError.Unavailable, node.HasCaughtUp ? refusal : NotCaughtUp);
            return await AuthenticateAsync(node, client, given, stop);
        }
    }

    private ValueTask<CallerNode> AuthenticateAsync(LutraNode node, ClientAccount client, in RequestCredentials credentials, CancellationToken stop)
    {
        if (!node.Auth.IsEnabled)
            return new(node.As(Caller.Nobody));
        if (credentials.Token is { } token)
            return FromTokenAsync(node, token, stop);
        if (credentials.Password is { } password && WorkloadTokenIn(node, password) is { } workload)
            return FromTokenAsync(node, workload.EncodedToken, stop);
        if (credentials.Name is not null)
            return FromPasswordAsync(node, client, credentials.Name, credentials.Password!, stop);
        if (credentials.Certificate?.SpiffeId is { } id && FromSpiffeId(node.Auth, id) is { } identity)
            return new(node.CreateCaller(identity, null, new(CredentialKind.Spiffe)));
        if (options.CertificatesNameUsers && credentials.Certificate?.User is { Length: > 0 } named)
            return new(node.CreateCaller(Now(), Now, new(CredentialKind.Certificate)));
        return new(node.As(Caller.Nobody));

        Caller Now() => node.Host.Users.CallerOf(named, node.Auth);
    }

    /// <summary>Returns a token for a user with the right password. A workload's token is its own password, under any name.</summary>
    public async ValueTask<string> LoginAsync(
        LutraNode node, ClientAccount client, string name, string password, AccessRecord? record, CancellationToken stop)
    {
        // A restarted node may not know the issuer yet.
        if (AwaitsUsers(node) || (!node.HasCaughtUp && WorkloadToken.Parse(password) is not null))
            await node.CatchUpAsync(showsData: true, stop);

        // If it heard that no login is needed, etcd's client would stay anonymous for good.
        if (AwaitsUsers(node))
            throw NoUsersYet(node);
        if (node.Auth.IsEnabled && WorkloadTokenIn(node, password) is { } workload)
        {
            record?.Identify(null, CredentialKind.WorkloadToken);
            var verified = await WorkloadsOf(node).VerifyAsync(workload, LutraError.LoginFailed, stop);
            record?.Identify(verified.Caller.Name, CredentialKind.WorkloadToken);
            return workload.EncodedToken;
        }

        if (jwt is null)
            return await node.Host.Users.LoginAsync(name, password, client, stop);
        if (!node.Host.Users.LogsInLocally)
            await node.Host.UpToDateAsync(stop);
        if (!node.Auth.IsEnabled)
            throw new LutraException(LutraError.AuthNotEnabled, "Authentication is not enabled, so no login is needed.");
        if (!jwt.CanSign)
            throw new LutraException(LutraError.LoginFailed, "This node cannot issue tokens: it has no private key.");
        var auth = await node.Host.Users.CheckPasswordAsync(name, password, client, stop);
        return jwt.Sign(name, auth.Revision, PasswordStamp.Of(auth.Users[name]));
    }

    public void Dispose() => jwt?.Dispose();

    // Until the cluster has the users that it is meant to have, anybody would be root.
    private bool IsBootstrapping(LutraNode node) => options.Bootstrap is { IsCompleted: false }
        || (node.Options.Follower is { HasCredentials: true } && node.Lifecycle.Running is not { Following.AwaitsCopy: false });

    private bool AwaitsUsers(LutraNode node) => IsBootstrapping(node) && !node.Auth.IsEnabled;

    private static LutraException NoUsersYet(LutraNode node)
    {
        var awaited = node.Options.Follower is null ? "enable authentication" : "copy the users of its source";
        return new(LutraError.Unavailable, $"This node is waiting for its cluster to {awaited}. Nothing was changed.");
    }

    private WorkloadVerifier WorkloadsOf(LutraNode node) => WorkloadVerifier.Of(node, options.Time);

    // Clients split NAME:PASSWORD at the first colon, and the name of a workload has several.
    private JsonWebToken? WorkloadTokenIn(LutraNode node, string password) =>
        !node.Auth.Issuers.IsEmpty && WorkloadToken.Parse(password[(password.LastIndexOf(':') + 1)..].Trim()) is { } token
        && WorkloadsOf(node).IssuersOf(token).Length > 0
            ? token
            : null;

    private static Caller? FromSpiffeId(AuthState auth, string id) =>
        (IssuerOf(auth, SpiffeId.TrustDomainOf(id)) ?? IssuerOf(auth, Issuer.Lost.Settings.Url)) is { } trusted
            ? Caller.External(trusted.Name, id, []) ?? throw new LutraException(LutraError.LoginFailed, "The SPIFFE ID is too long.")
            : null;

    private static Issuer? IssuerOf(AuthState auth, string url) => auth.Issuers.Values.FirstOrDefault(issuer => issuer.Settings.Url == url);

    private ValueTask<CallerNode> FromTokenAsync(LutraNode node, string token, CancellationToken stop)
    {
        if (!node.Auth.Issuers.IsEmpty && WorkloadsOf(node).Find(token) is { } known)
            return new(known);
        if (jwt?.Read(token) is { } claims)
            return new(FromSignedToken(node, claims));
        if (WorkloadToken.Parse(token) is { } workload)
            return WorkloadsOf(node).VerifyAsync(workload, LutraError.InvalidToken, stop);
        return jwt is null ? FromSimpleTokenAsync(node, token, stop) : throw InvalidToken();
    }

    private static CallerNode FromSignedToken(LutraNode node, TokenClaims claims)
    {
        var auth = node.Auth;
        var hasPassword = auth.HasPassword(claims.User, claims.PasswordStamp);

        // Otherwise the token is outdated, or this node is, and the revision tells which.
        var isCurrent = claims.AuthRevision == auth.Revision || hasPassword;
        var caller = isCurrent ? node.Host.Users.CallerOf(claims.User, auth) : Caller.User(claims.User, claims.AuthRevision);
        return node.CreateCaller(caller, hasPassword ? Reauthenticate : null, new(CredentialKind.Token));

        // The token outlasts the sign-out of a session.
        Caller Reauthenticate() => node.Auth is var now && now.HasPassword(claims.User, claims.PasswordStamp)
            ? node.Host.Users.CallerOf(claims.User, now)
            : throw new LutraException(LutraError.AuthRevisionOld, "This user has a new password. Nothing was changed: log in again.");
    }

    private static ValueTask<CallerNode> FromSimpleTokenAsync(LutraNode node, string token, CancellationToken stop)
    {
        // Read the state before the token: if users change in between, the caller only counts as outdated and is checked again.
        var auth = node.Auth;
        return node.UserOfToken(token) is { } user ? new(As(node.Host.Users.CallerOf(user, auth))) : SlowAsync();

        async ValueTask<CallerNode> SlowAsync() =>
            await node.UserOfTokenAsync(token, stop) is not null ? As(Reauthenticate()) : throw InvalidToken();

        CallerNode As(Caller caller) => node.CreateCaller(caller, Reauthenticate, new(CredentialKind.Token));

        Caller Reauthenticate()
        {
            var now = node.Auth;
            return node.UserOfToken(token) is { } still ? node.Host.Users.CallerOf(still, now) : throw InvalidToken();
        }
    }

    private async ValueTask<CallerNode> FromPasswordAsync(LutraNode node, ClientAccount client, string name, string password, CancellationToken stop)
    {
        var caller = await CheckAsync();
        return node.CreateCaller(caller, Reauthenticate, new(CredentialKind.Password));

        async ValueTask<Caller> CheckAsync()
        {
            var auth = node.Auth;
            if (!IsCached(auth))
            {
                auth = await node.Host.Users.CheckPasswordAsync(name, password, client, stop);
                passwords.Remember(name, password, auth.Users[name].PasswordHash);
            }

            return node.Host.Users.CallerOf(name, auth);
        }

        Caller Reauthenticate()
        {
            var auth = node.Auth;
            return IsCached(auth)
                ? node.Host.Users.CallerOf(name, auth)
                : throw new LutraException(LutraError.AuthRevisionOld, "Users changed during the request. Nothing was changed; try again.");
        }

        bool IsCached(AuthState auth) =>
            auth.Users.TryGetValue(name, out var user) && user is { NoPassword: false, PasswordHash.Length: > 0 } && passwords.IsKnown(name, password, user.PasswordHash);
    }

    private static LutraException InvalidToken() => new(LutraError.InvalidToken, "The token is invalid or expired. Log in again.");
}
