namespace Lutra;

/// <summary>Why a request failed.</summary>
public enum LutraError
{
    /// <summary>The request is not valid.</summary>
    InvalidArgument,

    /// <summary>
    /// A key, a request or its number of operations exceeds a limit. The message names the limit, the size and the option that sets it.
    /// </summary>
    TooLarge,

    /// <summary>A put should keep the value or the lease of a key that does not exist.</summary>
    KeyNotFound,

    /// <summary>The requested revision was compacted.</summary>
    Compacted,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision,

    /// <summary>The lease has expired, was revoked, or never existed.</summary>
    LeaseNotFound,

    /// <summary>The idempotency key was used for a different request.</summary>
    IdempotencyKeyReused,

    /// <summary>No longer used.</summary>
    SessionExpired,

    /// <summary>No server, leader or majority could be reached. The request was not done; retry it.</summary>
    Unavailable,

    /// <summary>Too many requests are waiting. The request was not done; retry it later.</summary>
    Overloaded,

    /// <summary>The disk is full. Reads still work.</summary>
    NoSpace,

    /// <summary>The request may have been done, or may still be done later.</summary>
    OutcomeUnknown,

    /// <summary>The node or the client was stopped.</summary>
    Stopped,

    /// <summary>The user lacks the permission.</summary>
    Denied,

    /// <summary>A lease with this id exists.</summary>
    LeaseExists,

    /// <summary>No member has this id, label or address.</summary>
    MemberNotFound,

    /// <summary>Another member has this label or address.</summary>
    MemberExists,

    /// <summary>A change of members or of the leader is unsafe or impossible now. The message says why.</summary>
    ChangeRefused,

    /// <summary>Authentication is enabled, and the request names no user.</summary>
    UserRequired,

    /// <summary>The token is unknown or has expired: log in again.</summary>
    InvalidToken,

    /// <summary>The user does not exist, or the password is wrong.</summary>
    LoginFailed,

    /// <summary>Users or roles changed after the login. The request was not done; log in again.</summary>
    AuthRevisionOld,

    /// <summary>Authentication is not enabled, so nobody can log in.</summary>
    AuthNotEnabled,

    /// <summary>No user has this name.</summary>
    UserNotFound,

    /// <summary>A user with this name exists already.</summary>
    UserExists,

    /// <summary>No role has this name.</summary>
    RoleNotFound,

    /// <summary>A role with this name exists already.</summary>
    RoleExists,

    /// <summary>The user does not have the role.</summary>
    RoleNotGranted,

    /// <summary>The role has no permission for exactly this range.</summary>
    PermissionNotGranted,

    /// <summary>Authentication cannot be enabled without a user named root.</summary>
    RootUserMissing,

    /// <summary>Authentication cannot be enabled before the user root has the role root.</summary>
    RootRoleMissing,

    /// <summary>A change of users or roles would lock everybody out, or a permission has an invalid range.</summary>
    AuthChangeRefused,

    /// <summary>The alarm CORRUPT is raised. Writes fail until somebody clears it.</summary>
    Corrupt,

    /// <summary>The cluster follows another store, which the message names. Writes fail until it takes over.</summary>
    ReadOnly,

    /// <summary>The prefix that the message names is full. Puts into it fail until keys are deleted or its quota is raised.</summary>
    QuotaExceeded,
}

/// <summary>A request failed or its outcome is unknown. Programs read <see cref="Error"/>; the message is for people.</summary>
public class LutraException : Exception
{
    /// <summary>Creates a failure, as an implementation or a fake of a store does.</summary>
    public LutraException(LutraError error, string message, Exception? inner = null)
        : base(message, inner) => Error = error;

    /// <summary>Why the call failed.</summary>
    public LutraError Error { get; }

    /// <summary>The leader, which may accept the request; null if it is unknown or would not help.</summary>
    public LeaderHint? Leader { get; init; }

    /// <summary>For a watch that a node refuses as compacted: the compact revision of the state that refused it.</summary>
    internal Revision CompactRevision { get; init; }

    /// <summary>Tells a client that has stopped for good from a server that is stopping.</summary>
    internal bool IsClientDisposed { get; init; }

    /// <summary>The store did not get to judge the request, so any other request might have failed as well.</summary>
    internal bool IsOutage => Error is LutraError.Unavailable or LutraError.Overloaded or LutraError.OutcomeUnknown or LutraError.Stopped;

    /// <summary>True if the request certainly had no effect: for every error but <see cref="LutraError.OutcomeUnknown"/>.</summary>
    public bool CertainlyNotDone => Error != LutraError.OutcomeUnknown;
}
