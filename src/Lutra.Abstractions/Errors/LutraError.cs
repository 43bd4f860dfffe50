namespace Lutra;

// The numbers are stored with idempotency keys and sent between members, so they never change. 7 is retired.
/// <summary>Why a request failed.</summary>
public enum LutraError
{
    /// <summary>The request is not valid.</summary>
    InvalidArgument = 0,

    /// <summary>
    /// A key, a request or its number of operations exceeds a limit. The message names the limit, the size and the option that sets it.
    /// </summary>
    TooLarge = 1,

    /// <summary>A put should keep the value or the lease of a key that does not exist.</summary>
    KeyNotFound = 2,

    /// <summary>The requested revision was compacted.</summary>
    Compacted = 3,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision = 4,

    /// <summary>The lease has expired, was revoked, or never existed.</summary>
    LeaseNotFound = 5,

    /// <summary>The idempotency key was used for a different request.</summary>
    IdempotencyKeyReused = 6,

    /// <summary>No server, leader or majority could be reached. The request was not done; retry it.</summary>
    Unavailable = 8,

    /// <summary>Too many requests are waiting. The request was not done; retry it later.</summary>
    Overloaded = 9,

    /// <summary>The disk is full. Reads still work.</summary>
    NoSpace = 10,

    /// <summary>The request may have been done, or may still be done later.</summary>
    OutcomeUnknown = 11,

    /// <summary>The node or the client was stopped.</summary>
    Stopped = 12,

    /// <summary>The user lacks the permission.</summary>
    Denied = 13,

    /// <summary>A lease with this id exists.</summary>
    LeaseExists = 14,

    /// <summary>No member has this id, label or address.</summary>
    MemberNotFound = 15,

    /// <summary>Another member has this label or address.</summary>
    MemberExists = 16,

    /// <summary>A change of members or of the leader is unsafe or impossible now. The message says why.</summary>
    ChangeRefused = 17,

    /// <summary>Authentication is enabled, and the request names no user.</summary>
    UserRequired = 18,

    /// <summary>The token is unknown or has expired: log in again.</summary>
    InvalidToken = 19,

    /// <summary>The user does not exist, or the password is wrong.</summary>
    LoginFailed = 20,

    /// <summary>Users or roles changed after the login. The request was not done; log in again.</summary>
    AuthRevisionOld = 21,

    /// <summary>Authentication is not enabled, so nobody can log in.</summary>
    AuthNotEnabled = 22,

    /// <summary>No user has this name.</summary>
    UserNotFound = 23,

    /// <summary>A user with this name exists already.</summary>
    UserExists = 24,

    /// <summary>No role has this name.</summary>
    RoleNotFound = 25,

    /// <summary>A role with this name exists already.</summary>
    RoleExists = 26,

    /// <summary>The user does not have the role.</summary>
    RoleNotGranted = 27,

    /// <summary>The role has no permission for exactly this range.</summary>
    PermissionNotGranted = 28,

    /// <summary>Authentication cannot be enabled without a user named root.</summary>
    RootUserMissing = 29,

    /// <summary>Authentication cannot be enabled before the user root has the role root.</summary>
    RootRoleMissing = 30,

    /// <summary>A change of users or roles would lock everybody out, or a permission has an invalid range.</summary>
    AuthChangeRefused = 31,

    /// <summary>The alarm CORRUPT is raised. Writes fail until somebody clears it.</summary>
    Corrupt = 32,

    /// <summary>The cluster follows another store, which the message names. Writes fail until it takes over.</summary>
    ReadOnly = 33,

    /// <summary>The prefix that the message names is full. Puts into it fail until keys are deleted or its quota is raised.</summary>
    QuotaExceeded = 34,
}
