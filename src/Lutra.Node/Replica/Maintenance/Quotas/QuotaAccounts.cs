using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>Keeps an account for each quota, and an upper bound of its use that also holds for a new leader. Loop only.</summary>
internal sealed class QuotaAccounts(ReplicaContext context, KeyspaceStore keyspace, RaftNode raft)
{
    // A bound takes a few reads, and must not wait for an estimate that takes a thousand.
    private readonly QuotaStage stage = new("quota bounds", keyspace, context.Node.Scheduler);
    private CountedPrefix[] prefixes = [];
    private volatile QuotaUse[] uses = [];

    // The accounts' counters include the log up to here.
    private LogIndex applied;

    // The entries that were unapplied when this leader first checked a put against these accounts. It has checked all later ones.
    private (Term Term, LogIndex Last, long? Bytes) backlog;

    /// <summary>In the order of keys.</summary>
    public QuotaAccount[] All { get; private set; } = [];

    /// <summary>The quotas that have an estimate, in the order of keys. Thread-safe.</summary>
    public IReadOnlyList<QuotaUse> Uses => uses;

    public Term? LedTerm => raft.Role == RoleName.Leader ? raft.Term : null;

    /// <summary>Catches up with the applier. Call it before the other members.</summary>
    public void Refresh()
    {
        applied = keyspace.Applied.Index;
        if (keyspace.QuotaPrefixes is var current && current != prefixes)
            Adopt(current);
    }

    public QuotaAccount? Find(ReadOnlySpan<byte> key) => CountedPrefix.IndexOf(prefixes, key) is { } at ? All[at] : null;

    /// <summary>Whether this leader made the estimate, so that it lacks only the accepted bytes.</summary>
    public bool IsCurrent(QuotaAccount account) => account.Estimate?.LedTerm is { } term && term == LedTerm;

    /// <summary>An upper bound, since it ignores deletes and overwrites. It lacks the backlog unless the account is current.</summary>
    public long BytesMax(QuotaAccount account) =>
        (account.Estimate?.Bytes ?? account.InitialBytesMax) + account.AcceptedBytes + (IsCurrent(account) ? 0 : account.AppliedBytes);

    /// <summary>The most that the unapplied entries which this leader has not checked can add to a prefix.</summary>
    public long BacklogBytesMax()
    {
        if (backlog.Term != raft.Term)
            backlog = (raft.Term, raft.Last.Index, raft.BytesAfter(applied));

        // Decoding them would hold up the loop, so each byte counts as a put.
        return applied >= backlog.Last ? 0 : (backlog.Bytes * KeyUsage.OfPut(keyBytes: 1, storedValueBytes: 0)) ?? long.MaxValue;
    }

    public void Publish() =>
        uses = [.. from account in All where account.Estimate is not null select new QuotaUse(account.Quota, account.Estimate!.Bytes)];

    private void Adopt(CountedPrefix[] current)
    {
        var known = All.ToDictionary(account => account.Written);
        var sizes = keyspace.Tables.Sizes;
        var storeBytes = sizes.TableBytes + sizes.MemtableBytes;
        All = [.. current.Select(prefix => known.GetValueOrDefault(prefix.Written) ?? Open(prefix, storeBytes))];
        foreach (var (account, prefix) in All.Zip(current))
            account.Quota = prefix.Quota;
        prefixes = current;
        backlog = default;
        Publish();
    }

    private QuotaAccount Open(CountedPrefix prefix, long storeBytes)
    {
        var account = new QuotaAccount(prefix, new LockAllowance(context, keyspace, raft, stage)) { InitialBytesMax = storeBytes };

        // The other half is for the puts until the first estimate.
        var enoughBytes = prefix.Quota.Bytes / 2;
        if (storeBytes > enoughBytes)
        {
            var writtenBytes = prefix.Written.Value;
            stage.Add<long?>(
                view => view.BoundLiveBytes(prefix.Quota.Range, enoughBytes) - writtenBytes,
                bytes => context.OnLoop(() => account.InitialBytesMax = bytes ?? storeBytes));
        }

        return account;
    }
}
