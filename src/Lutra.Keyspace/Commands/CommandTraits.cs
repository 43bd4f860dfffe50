namespace Lutra.Keyspace.Commands;

/// <summary>The states of a cluster in which it refuses a command, however much space it has.</summary>
[Flags]
internal enum RefusedBy
{
    None = 0,

    /// <summary>The alarm CORRUPT, with which a standby also freezes its source. As in etcd, it protects keys and leases.</summary>
    Freeze = 1,

    /// <summary>Being a standby, which protects all that it copies from its source, including users and roles.</summary>
    Standby = 2,
}

/// <summary>
/// Declares each replicated command for the feature gate, the codec, the alarms, the quotas and standbys. Members use the answers when
/// they apply the log, so those of a released command must never change. CONTRIBUTING.md shows how to add a command.
/// </summary>
/// <param name="grows">Whether the command may enlarge the store permanently (<see cref="Growth"/>).</param>
/// <param name="operation">
/// What it does to keys for a client, or null. With an operation, it grows only if that puts, and a freeze lets plain reads pass.
/// </param>
internal readonly struct CommandTraits(Feature feature, bool grows, RefusedBy refusedBy, Operation? operation)
{
    public Feature Feature => feature;

    /// <summary>Its puts count toward the quotas of their prefixes.</summary>
    public Operation? Operation => operation;

    /// <summary>If so, the store's quota, a full disk and the alarm NOSPACE refuse the command.</summary>
    public bool Grows => grows && (operation is null || Puts(operation));

    public bool IsRefusedWhenFrozen => (refusedBy & RefusedBy.Freeze) != 0 && !IsPlainRead(operation);

    public bool IsRefusedOnStandby => (refusedBy & RefusedBy.Standby) != 0;

    /// <summary>
    /// Names only concrete commands, so that a new one cannot inherit the level of its family. Every write passes here before it is
    /// validated, so this neither allocates nor looks into an operation.
    /// </summary>
    public static CommandTraits Of(Command command) => command switch
    {
        WriteCommand write =>
            new(write.IsRevert ? Feature.Reverts : Feature.Basic, grows: true, RefusedBy.Freeze | RefusedBy.Standby, write.Operation),
        CompactCommand { Cause: not CompactionCause.Request } or RevertProgressCommand =>
            new(Feature.History, grows: false, RefusedBy.Freeze | RefusedBy.Standby, operation: null),
        SetFeatureLevelCommand { WithDefaultLimits: true } => new(Feature.History, grows: false, RefusedBy.None, operation: null),
        GrantLeaseCommand { IsBound: true } => new(Feature.BoundLeases, grows: true, RefusedBy.Freeze | RefusedBy.Standby, operation: null),
        GrantLeaseCommand => new(Feature.Basic, grows: true, RefusedBy.Freeze | RefusedBy.Standby, operation: null),
        RevokeLeaseCommand or CompactCommand => new(Feature.Basic, grows: false, RefusedBy.Freeze | RefusedBy.Standby, operation: null),
        CheckpointLeasesCommand => new(Feature.Basic, grows: false, RefusedBy.Standby, operation: null),
        SetFeatureLevelCommand or RetiredCommand => new(Feature.Basic, grows: false, RefusedBy.None, operation: null),

        // A standby cannot be frozen, because its own source would stay writable after a takeover from it.
        AlarmCommand { Raises: true } => new(Feature.Alarms, grows: false, RefusedBy.Standby, operation: null),
        AlarmCommand => new(Feature.Alarms, grows: false, RefusedBy.None, operation: null),

        // Readers must be able to log in, whatever the state of the cluster.
        GrantTokenCommand { IsHashed: true } => new(Feature.HashedTokens, grows: false, RefusedBy.None, operation: null),
        GrantTokenCommand => new(Feature.Auth, grows: false, RefusedBy.None, operation: null),

        EnableAuthCommand or DisableAuthCommand or AddUserCommand or DeleteUserCommand or SetPasswordCommand or GrantRoleCommand
            or RevokeRoleCommand or AddRoleCommand or DeleteRoleCommand or GrantPermissionCommand or RevokePermissionCommand =>
            new(Feature.Auth, grows: false, RefusedBy.Standby, operation: null),
        ReplaceAccountsCommand { HasSubjectOrNestedClaim: true } =>
            new(Feature.IssuerClaims, grows: false, RefusedBy.Standby, operation: null),
        ReplaceAccountsCommand { Quotas.IsEmpty: false } => new(Feature.Quotas, grows: false, RefusedBy.Standby, operation: null),
        ReplaceAccountsCommand => new(Feature.Accounts, grows: false, RefusedBy.Standby, operation: null),

        // The source has accepted these changes already, so the quotas of prefixes do not apply.
        ChangesCommand => new(Feature.Following, grows: true, RefusedBy.None, operation: null),
        AttachCommand or RequestComparisonCommand or ComparedCommand or TakeoverCommand or LeasesCommand or AccountsCommand
            or SourceCompactedCommand or BeginCopyCommand or EndCopyCommand or DivergedCommand or DiscardCommand or GiveUpCommand
            or ThawedCommand or PromoteCommand => new(Feature.Following, grows: false, RefusedBy.None, operation: null),

    };

    private static bool Puts(Operation operation) => operation is TransactionOperation transaction
        ? transaction.Then.Any(Puts) || transaction.Else.Any(Puts)
        : operation is PutOperation;

    // As in etcd, a nested transaction counts as a change even if it only reads.
    private static bool IsPlainRead(Operation? operation) => operation is TransactionOperation transaction
        ? transaction.Then.All(static inner => inner is RangeOperation) && transaction.Else.All(static inner => inner is RangeOperation)
        : operation is RangeOperation;
}
