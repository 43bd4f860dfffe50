namespace Lutra.Keyspace.Model;

/// <summary>
/// Limits of the keyspace. Every node must decide alike, so they are constants and change only together with the feature level.
/// </summary>
internal static class KeyspaceLimits
{
    /// <summary>The highest feature level that this build knows. A log entry that needs a higher one stops the node.</summary>
    public const uint FeatureLevel = 8;

    /// <summary>From this level on entries name their caller and change users and roles.</summary>
    public const uint AuthFeatureLevel = 2;

    /// <summary>From this level on entries raise and disarm alarms.</summary>
    public const uint AlarmFeatureLevel = 3;

    /// <summary>From this level on a write is not refused for the size of its response, unless that must be stored.</summary>
    internal const uint StreamedResultsFeatureLevel = 4;

    /// <summary>From this level on entries may identify a caller's password instead of the auth revision.</summary>
    internal const uint PasswordStampFeatureLevel = 4;

    /// <summary>From this level on a lease may be bound to its keys.</summary>
    internal const uint BoundLeasesFeatureLevel = 4;

    /// <summary>From this level on the time, user and cause of each revision are stored.</summary>
    internal const uint StampsFeatureLevel = 4;

    /// <summary>From this level on values may be compressed, and tables have format 3.</summary>
    internal const uint CompressionFeatureLevel = 4;

    /// <summary>From this level on values above 64 KiB may be compressed too.</summary>
    internal const uint LongCompressionFeatureLevel = 5;

    /// <summary>From this level on commands may exceed <see cref="CommandBytesMax"/> and <see cref="OperationsMax"/>.</summary>
    internal const uint LargeRequestsFeatureLevel = 5;

    /// <summary>From this level on a cluster may follow another store.</summary>
    internal const uint FollowingFeatureLevel = 5;

    /// <summary>From this level on, a forced takeover keeps revisions within 14 digits.</summary>
    internal const uint ShortRevisionsFeatureLevel = 6;

    /// <summary>From this level on there are issuers, external callers, and commands that replace many accounts.</summary>
    internal const uint IssuersFeatureLevel = 6;

    /// <summary>From this level on each user has its own idempotency keys.</summary>
    internal const uint UserIdempotencyFeatureLevel = 6;

    /// <summary>From this level on an issuer may name the claim of its subjects, and nested claims.</summary>
    internal const uint IssuerClaimsFeatureLevel = 7;

    /// <summary>From this level on the log has only the hash of a new token.</summary>
    internal const uint HashedTokensFeatureLevel = 7;

    /// <summary>From this level on a prefix may have a quota.</summary>
    internal const uint QuotasFeatureLevel = 7;

    /// <summary>From this level on the state says whether the history has default limits, and when it was last cut early.</summary>
    internal const uint HistoryFeatureLevel = 8;

    /// <summary>From this level on a write says whether it belongs to an undo or a revert.</summary>
    internal const uint RevertsFeatureLevel = 8;

    /// <summary>From this level on a user's record counts sign-outs, and the log refuses commands from before the last one.</summary>
    internal const uint SignOutsFeatureLevel = 8;

    /// <summary>The limit for keys and for the ends of ranges.</summary>
    public const int KeyBytesMax = LutraLimits.KeySizeBytesMax;

    /// <summary>The longest encoded command by default: the largest request, and space for the longest key and the rest.</summary>
    public const int CommandBytesMax = LutraLimits.RequestSizeBytesMax + (2 * KeyBytesMax);

    /// <summary>
    /// The most compares of a transaction, and the most operations of each branch, by default. Nested transactions share the limit, as in
    /// etcd.
    /// </summary>
    public const int OperationsMax = LutraLimits.TransactionOperationsMax;

    /// <summary>The largest request that a node can be set to accept. Its command fits into a frame and a block of a snapshot.</summary>
    internal const int LargeRequestBytesMax = 15 * 1024 * 1024;

    internal const int LargeCommandBytesMax = LargeRequestBytesMax + (CommandBytesMax - LutraLimits.RequestSizeBytesMax);

    /// <summary>The highest setting of a node for <see cref="OperationsMax"/>.</summary>
    internal const int LargeOperationsMax = 32_768;

    /// <summary>The depth that <see cref="OperationsMax"/> allows, since each level needs an operation. It cannot be raised.</summary>
    public const int TransactionDepthMax = OperationsMax;

    /// <summary>
    /// The most memory that the response of a range read may take, counting key, value and <see cref="KeyValueOverheadBytes"/> for each
    /// key. It also bounds sorts without a limit, which hold the whole range.
    /// </summary>
    public const long ResponseBytesMax = 64L * 1024 * 1024;

    /// <summary>The memory of a key in a response beside its key and value bytes.</summary>
    public const int KeyValueOverheadBytes = 64;

    /// <summary>What the kind, revision and counts of one operation's result count in a response.</summary>
    internal const int ResultOverheadBytes = 32;

    /// <summary>
    /// The largest response of a command with an idempotency key, because it is stored. Checked before the command changes anything.
    /// </summary>
    public const int KeptResponseBytesMax = 64 * 1024;

    /// <summary>The most idempotency keys that are remembered.</summary>
    public const ulong IdempotencyKeysMax = 100_000;

    /// <summary>An idempotency key expires after 24 hours of the log's time.</summary>
    public const long IdempotencyMillis = 24 * 60 * 60 * 1000;

    public const long LeasesMax = 1_000_000;

    /// <summary>Leases that are not bound may exceed <see cref="LeasesMax"/> by this many, so that a full cache does not stop locks.</summary>
    internal const long ReservedLeases = 100_000;

    /// <summary>The same as in etcd.</summary>
    public const long LeaseTtlSecondsMax = 9_000_000_000;

    /// <summary>For users and roles, in bytes of UTF-8.</summary>
    public const int AuthNameBytesMax = 1024;

    public const int UsersMax = 100_000;

    public const int RolesMax = 10_000;

    public const int RolesOfUserMax = 1_000;

    public const int PermissionsOfRoleMax = 1_000;

    internal const int IssuersMax = 100;

    internal const int BindingsOfIssuerMax = 10_000;

    internal const int QuotasMax = 1_000;

    /// <summary>Enough for every kind of alarm on many more members than a cluster has.</summary>
    public const int AlarmsMax = 1_000;
}
