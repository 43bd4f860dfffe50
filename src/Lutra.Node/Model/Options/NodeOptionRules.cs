namespace Lutra.Node.Model.Options;

/// <summary>Validates the options of a node: the bounds of <see cref="OptionTable"/>, and the rules that relate several options.</summary>
internal sealed class NodeOptionRules(LutraNodeOptions options)
{
    private readonly OptionNames names = options.Names;
    private readonly List<string> errors = [];

    public List<string> Errors()
    {
        CheckIdentity();
        CheckPeerSecurity();
        CheckRows();
        CheckHeartbeatsPerElection();
        CheckMemtable();
        CheckRequestLimits();
        CheckRetention();
        if (options.Backup is { } backup)
            CheckBackup(backup);
        return errors;
    }

    private void CheckIdentity()
    {
        var label = Label.TryParse(options.Label, out var fault);
        if (label is null)
            errors.Add($"{names[OptionTable.Id]} is \"{options.Label}\": {fault}.");
        if (PeerAddress.TryParse(options.Address, out fault) is null)
            errors.Add($"{names[OptionTable.Addr]} is \"{options.Address}\": {fault}.");
        if (options.PeerAddress is not null && PeerAddress.TryParse(options.PeerAddress, out fault) is null)
            errors.Add($"{names[OptionTable.PeerAddr]} is \"{options.PeerAddress}\": {fault}.");
        if (label is { } own && PeerAddress.TryParse(options.EffectivePeerAddress, out _) is { } address)
            PeerListParser.Parse(options.Peers, names, own, address, errors);
        if (options.Directory.Length == 0)
            errors.Add($"{names[OptionTable.Dir]} is empty, but must name a directory.");
        if (options is { CreateCluster: true, Join: true })
            errors.Add($"{names[OptionTable.CreateCluster]} and {names[OptionTable.Join]} cannot be combined.");
        if (options.InMemory && (options.Peers.Count > 0 || options.Join || options.ListenForPeers))
            errors.Add($"{nameof(options.InMemory)} is set, but a node with peers must keep its data on disk.");
    }

    private void CheckPeerSecurity()
    {
        var secret = names[OptionTable.PeerSecret];
        if (options.PeerSecret is not null)
            Add(new PeerSecrets(options.PeerSecret).ErrorIn(names));
        if (options is { PeerSecret: not null, PeerTls: not null })
            errors.Add($"{secret} and peer certificates cannot be combined.");

        // Only the start can tell whether the node is a member.
        if (errors.Count == 0)
            Add(PeerSecurity.RefusalOfListeners(options, isMember: true));
        if (!options.AutoMembership)
            return;
        var automatic = names[OptionTable.AutoMembership];
        if (!PeerSecurity.RequiresSecret(options) && options.PeerTls is not { SkipVerification: false })
            errors.Add($"{automatic} needs authenticated peers: set {secret} (without \"{PeerSecrets.Cleartext}\") or peer certificates.");
        if (options.Peers.Count == 0)
            errors.Add($"{automatic} needs {names[OptionTable.Peers]} with all nodes, even if there is only one.");
    }

    private void CheckRows()
    {
        foreach (var option in OptionTable.All.Where(options.Values.Has))
        {
            Add(option.ErrorIn(options.Values, names));
            if (option.Needs is { } needed && !options.Values.Has(needed) && !IsAssignedDefault(option))
                errors.Add($"{options.OriginOf(option)} needs {names[needed]}.");
        }
    }

    // The configuration binder assigns every property, also with the value that it has.
    private bool IsAssignedDefault(OptionInfo option) =>
        options.Values.OriginOf(option) is null && options.Values.Equals(options.Values.Without(option));

    private void CheckHeartbeatsPerElection()
    {
        var (election, heartbeat) = (options.ElectionTimeoutMillis, options.HeartbeatIntervalMillis);
        if (OptionTable.ElectionTimeout.Bounds!.Contains(election) && election < (long)OptionTable.ElectionHeartbeatsMin * heartbeat)
        {
            errors.Add($"{names[OptionTable.ElectionTimeout]} is {election}, but must be at least "
                + $"{OptionTable.ElectionHeartbeatsMin} times {names[OptionTable.HeartbeatInterval]} ({heartbeat}).");
        }
    }

    private void CheckMemtable()
    {
        if (options.MemoryLimitBytes < MemoryBudget.LimitBytesMin)
            return;
        var memtableBytesMax = Math.Max(OptionTable.MemtableSize.Default, new MemoryBudget(options.MemoryLimitBytes).MemtableBytes);
        if (options.MemtableBytes > memtableBytesMax)
        {
            errors.Add($"{names[OptionTable.MemtableSize]} is {options.MemtableBytes}, but must be at most {memtableBytesMax} "
                + $"with {names[OptionTable.MemoryLimit]} {options.MemoryLimitBytes}.");
        }
    }

    private void CheckRequestLimits()
    {
        if (options.RequestsMax < 1)
            errors.Add($"{nameof(options.RequestsMax)} is {options.RequestsMax}, but must be at least 1.");
        var budget = MemoryBudget.Of(options);
        Add(RequestLimitCost.Size.ErrorOf(options.RequestSizeBytesMax, budget, names));
        Add(RequestLimitCost.Operations.ErrorOf(options.TransactionOperationsMax, budget, names));
        if (options.RequestSizeBytesMax > Math.Max(LutraLimits.RequestSizeBytesMax, options.RequestBytesMax / 2) && errors.Count == 0)
            errors.Add($"{nameof(options.RequestBytesMax)} must be at least twice {names[OptionTable.MaxRequestBytes]}.");
    }

    private void CheckRetention()
    {
        var revisions = $"{nameof(options.HistoryRetentionRevisions)} is {options.HistoryRetentionRevisions}";
        if (options.HistoryRetention is { } retention && retention != TimeSpan.Zero)
            Add(OptionTable.AutoCompactionRetention.ErrorOf(retention, names));
        if (options is { HistoryRetention: not null, HistoryRetentionRevisions: not 0 })
            errors.Add($"{revisions}, but must be 0 if {nameof(options.HistoryRetention)} is set.");
        // A size without its unit would discard nearly all history.
        if (options.HistoryRetentionBytes is > 0 and < 1 << 20 and var bytes)
            errors.Add($"{names[OptionTable.AutoCompactionSize]} is {bytes} bytes, but must be 0 or at least 1MiB.");
        if (options.HistoryRetentionRevisions < 0)
            errors.Add($"{revisions}, but must not be negative.");
    }

    private void CheckBackup(BackupOptions backup)
    {
        if (IsInOwnDirectory(backup.Destination))
            errors.Add($"{names[OptionTable.BackupTo]} is {backup.Destination.Location}, but must be outside of the node's own directory.");
        Add(OptionTable.BackupRetention.ErrorOf(backup.Retention, names));
        if (backup.VerifyInterval is not { } interval)
            return;
        Add(OptionTable.BackupVerifyInterval.ErrorOf(interval, names));
        if (options.InMemory)
            errors.Add($"{names[OptionTable.BackupVerifyInterval]} is set, but a node without a data directory has nowhere to restore to.");
    }

    private bool IsInOwnDirectory(IBackupDestination destination)
    {
        if (destination is not DirectoryDestination || options is { InMemory: true } or { Directory: "" })
            return false;
        if (Label.TryParse(options.Label, out _) is null)
            return false;
        var own = Path.GetFullPath(Path.Combine(options.Directory, options.Label)) + Path.DirectorySeparatorChar;
        return (destination.Location + Path.DirectorySeparatorChar).StartsWith(own, StringComparison.Ordinal);
    }

    private void Add(string? error)
    {
        if (error is not null)
            errors.Add(error);
    }
}
