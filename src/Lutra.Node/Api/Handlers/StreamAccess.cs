using Lutra.Abstractions.Threading;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Whether the caller of a stream still has access. A stream ends with its permission, or when its password or issuer changes. It
/// outlasts the token of a login, which clients cannot replace on an open stream, but not that of an issuer, which can revoke access only
/// by not renewing it. Not thread-safe.
/// </summary>
/// <param name="granted">The state in which the caller was authorised.</param>
/// <param name="range">What the caller reads; null if it must be root.</param>
internal sealed class StreamAccess(
    UserHandler users, AuthState granted, Caller caller, Credential credential, KeyRange? range, TimeProvider time)
{
    private static readonly TimeSpan TimerMax = TimeSpan.FromDays(49);

    private readonly DateTimeOffset? expires =
        credential.Kind == CredentialKind.WorkloadToken && range is not null ? credential.Expires : null;
    private readonly object? verifier = VerifierOf(granted, caller, credential);
    private AuthState checkedIn = granted;
    private Refusal? refusal;

    public string? User => caller.Name;

    /// <summary>Throws <see cref="LutraException"/> once access has ended. Call it after taking data and before passing it on.</summary>
    public void Check()
    {
        if (users.State is var auth && auth != checkedIn)
            (checkedIn, refusal) = (auth, refusal ?? RefusalIn(auth));
        if (expires is { } end && time.GetUtcNow() >= end)
            refusal ??= new Refusal(LutraError.InvalidToken, "The token has expired. Continue with a new one.");
        Refusal.ThrowIf(refusal);
    }

    /// <summary>Wakes an idle reader when its token expires. The timer repeats, because it does not follow the wall clock.</summary>
    public ITimer? WakeAtExpiry(Action wake) => expires is { } end && end - time.GetUtcNow() is var left && left < TimerMax
        ? Boundary.Unowned.StartTimer(time, wake, left > TimeSpan.Zero ? left : TimeSpan.Zero, TimeSpan.FromSeconds(1))
        : null;

    /// <summary>What the caller's credential was verified with.</summary>
    private static object? VerifierOf(AuthState auth, Caller caller, Credential credential) =>
        caller.Identity is { } external ? auth.Issuers.GetValueOrDefault(external.Issuer)?.Settings
        : credential.Kind is CredentialKind.Password or CredentialKind.Token ? auth.Users.GetValueOrDefault(caller.Name!)?.PasswordHash
        : null;

    private Refusal? RefusalIn(AuthState auth)
    {
        // An auth revision is outdated by changes that concern only others.
        var current = caller with { AuthRevision = auth.Revision };
        if ((range is { } keys ? auth.CheckRead(current, keys) : auth.CheckRoot(current)) is { } denied)
            return denied;
        return auth.IsEnabled && !Equals(VerifierOf(auth, caller, credential), verifier)
            ? new Refusal(LutraError.InvalidToken, $"The {(caller.Identity is null ? "password" : "issuer")} was changed. Log in again.")
            : null;
    }
}
