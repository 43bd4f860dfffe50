using Lutra.Keyspace.Store;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>
/// Renews the estimates of the quotas' use. Those of prefixes that could be full are urgent for a leader, because writes depend on them.
/// The others take turns on another stage, since one estimate can take seconds on a cold disk. Loop only.
/// </summary>
internal sealed class QuotaMeter(ReplicaContext context, KeyspaceStore keyspace, RaftNode raft, QuotaAccounts accounts)
{
    private const long FreshMillis = 1000;

    // Even without writes, the estimate of a prefix with many deleted keys improves when it is repeated.
    private const long UnchangedFreshMillis = 60 * 60 * 1000;

    // After an estimate that only serves reports, the meter rests for a multiple of the time that it took. The smaller factor is for
    // long rests, so that reports stay useful on a slow disk.
    private const long RestFactor = 100;
    private const long LongRestFactor = 10;
    private const long LongRestMillis = 2000;

    // Bounds the time for which urgent estimates that nobody awaits can delay others.
    private const int UnawaitedMax = 4;

    private readonly QuotaStage urgent = new("quota estimates", keyspace, context.Node.Scheduler);
    private readonly QuotaStage routine = new("quota reports", keyspace, context.Node.Scheduler);

    // The estimates that have not ended, and those among them that have not started, in the order of the log.
    private readonly Dictionary<QuotaAccount, Job> jobs = [];
    private readonly Queue<Job> planned = new();
    private long restsUntilMillis;

    private long NowMillis => context.Node.Clock.NowMillis;

    public void Tick()
    {
        accounts.Refresh();
        if (accounts.All.Length > 0)
            Plan();
        while (planned.TryPeek(out var job))
        {
            if (job.LedTerm != accounts.LedTerm)
                jobs.Remove(job.Account);
            else if (keyspace.Applied.Index >= job.After)
                Start(job);
            else
                break;
            planned.Dequeue();
        }
    }

    private void Plan()
    {
        var idle = accounts.All.Where(account => !jobs.ContainsKey(account));
        foreach (var account in idle.Where(account => account.IsAwaited))
            Add(account, urgent);
        foreach (var account in OldestFirst(idle.Where(IsUrgent)).Take(UnawaitedMax - jobs.Count))
            Add(account, urgent);
        if (jobs.Values.All(job => job.Stage != routine) && OldestFirst(idle.Where(IsDue)).FirstOrDefault() is { } next)
            Add(next, routine);

        static IOrderedEnumerable<QuotaAccount> OldestFirst(IEnumerable<QuotaAccount> some) =>
            some.OrderBy(account => account.Estimate?.AtMillis);
    }

    private bool IsUrgent(QuotaAccount account) =>
        accounts.LedTerm is not null && account.Estimate is { } estimate && accounts.BytesMax(account) >= account.Quota.Bytes
        && (!accounts.IsCurrent(account) || (account.IsChanged && NowMillis - estimate.AtMillis >= FreshMillis));

    private bool IsDue(QuotaAccount account)
    {
        if (account.Estimate is not { } estimate)
            return true;
        var roomBytes = account.Quota.Bytes - estimate.Bytes;
        var freshMillis = account.IsChanged || roomBytes <= 0 ? FreshMillis : UnchangedFreshMillis;
        if (NowMillis - estimate.AtMillis < freshMillis || (!account.IsChanged && estimate.Revision == keyspace.Revision))
            return false;

        // A bound that approaches the quota would make puts wait, now or after an election.
        return NowMillis >= restsUntilMillis || (account.IsChanged && accounts.BytesMax(account) - estimate.Bytes > roomBytes / 2);
    }

    private void Add(QuotaAccount account, QuotaStage stage)
    {
        var job = new Job(account, stage, account.AcceptedBytes, accounts.LedTerm, accounts.LedTerm is null ? default : raft.Last.Index);
        jobs.Add(account, job);
        planned.Enqueue(job);
    }

    private void Start(Job job)
    {
        var account = job.Account;
        var range = account.Quota.Range;
        var writtenBytes = account.Written.Value;
        var revision = keyspace.Revision;
        var startMillis = NowMillis;
        job.Stage.Add<long?>(view => view.LiveBytesOf(range), bytes => context.OnLoop(() =>
        {
            var isFirst = account.Estimate is null;
            if (job.Stage == routine && !isFirst && startMillis >= restsUntilMillis)
                restsUntilMillis = NowMillis + RestMillisAfter(NowMillis - startMillis);

            // Writes must not wait for an estimate that cannot be made. It covers no writes, so it is tried again if there were any.
            account.Estimate = bytes is { } estimated
                ? new QuotaEstimate(estimated, writtenBytes, job.LedTerm, revision, NowMillis)
                : new QuotaEstimate(account.Estimate?.Bytes ?? 0, account.Estimate?.WrittenBytes ?? 0, job.LedTerm, revision, NowMillis);
            account.AcceptedBytes -= job.CoveredBytes;
            account.IsAwaited = false;
            jobs.Remove(account);
            accounts.Publish();

            // Reports lack the quotas without an estimate, so the next one does not wait for a tick.
            if (isFirst)
                Tick();
        }));
    }

    private static long RestMillisAfter(long tookMillis) =>
        Math.Max(Math.Min(RestFactor * tookMillis, LongRestMillis), LongRestFactor * tookMillis);

    /// <param name="CoveredBytes">The accepted bytes that the estimate will cover.</param>
    /// <param name="After">The last entry with such bytes. The job starts once it is applied.</param>
    private sealed record Job(QuotaAccount Account, QuotaStage Stage, long CoveredBytes, Term? LedTerm, LogIndex After);
}
