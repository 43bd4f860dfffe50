using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Auth;

/// <summary>A change that concerns tokens. Tokens are not part of the stored state.</summary>
internal closed record AuthEvent;

internal sealed record TokenIssued(string User, string Token) : AuthEvent
{
    /// <summary>When and through which process the user logged in.</summary>
    internal CommandEnvelope Login { get; init; }

    /// <summary>Whether <see cref="Token"/> is <see cref="TokenText.Hashed"/>.</summary>
    internal bool IsHashed { get; init; }
}

internal sealed record SessionChanged(string User, SessionNotice Notice, CommandEnvelope Envelope) : AuthEvent;

/// <summary>The user was deleted or has a new password, so its tokens are invalid.</summary>
internal sealed record UserTokensRevoked(string User) : AuthEvent;

internal sealed record AllTokensRevoked : AuthEvent;
