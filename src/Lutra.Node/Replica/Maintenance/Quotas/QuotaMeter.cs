using System.Collections.Immutable;
using Lutra.Keyspace;
using Lutra.Keyspace.Auth;
using Lutra.Node.Context;
using Lutra.Raft;

namespace Lutra.Node.Maintenance;

/// <summary>
/// Keeps an estimate of each quota's use. Those of full prefixes, and those on which writes depend, are renewed promptly; the others take
/// turns within a small share of a processor. Loop only, unless noted.
/// </summary>
internal sealed class QuotaMeter(ReplicaContext context, KeyspaceStore keyspace, RaftNode raft)
{
    private const long FreshMillis = 1000;

    // After an estimate that only serves reports, the meter rests for this many times as long as it took.
    private const long RestFactor = 100;
    private const long RestMillisMax = 2000;

    // Bounds the time for which estimates that nobody awaits can delay others.
    private const int UnawaitedMax = 4;

    private readonly QuotaStage stage = new("quota estimates", keyspace, context.Node.Scheduler);
    private ImmutableSortedDictionary<string, PrefixQuota>? quotas;
    private QuotaAccount[] accounts = [];
    private volatile QuotaUse[] uses = [];
    private Round? planned;
    private int running;
    private long restsUntilMillis;

    /// <summary>In the order of keys.</summary>
    public QuotaAccount[] Accounts
    {
        get
        {
            if (keyspace.Auth.Quotas is var current && current != quotas)
                Adopt(current);
            return accounts;
        }
    }

    /// <summary>The quotas that have an estimate, in the order of keys. Thread-safe.</summary>
    public IReadOnlyList<QuotaUse> Uses => uses;

    private Term? LedTerm => raft.Role == RoleName.Leader ? raft.Term : null;

    private long NowMillis => context.Node.Clock.NowMillis;

    /// <summary>Whether the account misses no put. An estimate from before this leadership lacks what the former leader accepted.</summary>
    public bool IsCurrent(QuotaAccount account) => account.Estimate is { } estimate && estimate.LedTerm == LedTerm;

    public void Tick()
    {
        if (Accounts.Length == 0 || running > 0)
            return;
        if (planned is null || planned.LedTerm != LedTerm)
            planned = Plan();
        if (planned is not { } round || keyspace.Applied.Index < round.After)
            return;
        (planned, running) = (null, round.Accounts.Length);
        var (revision, startMillis) = (keyspace.Revision, NowMillis);
        foreach (var (account, coveredBytes) in round.Accounts)
        {
            var range = account.Quota.Range;
            stage.Add<long?>(view => view.LiveBytesOf(range), bytes =>
            {
                var tookMillis = NowMillis - startMillis;
                context.OnLoop(() =>
                {
                    // Writes must not wait for an estimate that cannot be made.
                    account.Estimate = new QuotaEstimate(bytes ?? account.Estimate?.Bytes ?? 0, round.LedTerm, revision, NowMillis);
                    (account.AcceptedBytes, account.IsAwaited) = (account.AcceptedBytes - coveredBytes, false);
                    if (--running == 0)
                        End(round, tookMillis);
                });
            });
        }
    }

    private Round? Plan()
    {
        var stale = accounts.Where(IsStale).OrderBy(account => account.Estimate?.AtMillis).ToList();
        var urgent = stale.Where(account => !IsCurrent(account) || account.BytesMax >= account.Quota.Bytes);
        var routine = stale.Take(NowMillis >= restsUntilMillis ? 1 : 0).ToList();
        var due = accounts.Where(account => account.IsAwaited).Union(urgent.Take(UnawaitedMax)).Union(routine).ToList();
        return due.Count == 0
            ? null
            : new Round(
                [.. due.Select(account => (account, account.AcceptedBytes))], LedTerm, LedTerm is null ? default : raft.Last.Index,
                HasRoutine: routine.Count > 0);
    }

    private bool IsStale(QuotaAccount account) =>
        !IsCurrent(account) || (account.Estimate!.Revision != keyspace.Revision && NowMillis - account.Estimate.AtMillis >= FreshMillis);

    private void End(Round round, long tookMillis)
    {
        if (round.HasRoutine)
            restsUntilMillis = NowMillis + Math.Min(RestFactor * tookMillis / round.Accounts.Length, RestMillisMax);
        Publish();
    }

    private void Adopt(ImmutableSortedDictionary<string, PrefixQuota> current)
    {
        var known = accounts.ToDictionary(account => account.Quota.Prefix);
        (quotas, accounts) = (current, [.. current.Values.Select(quota => known.GetValueOrDefault(quota.Prefix) ?? new(quota))]);
        foreach (var account in accounts)
            account.Quota = current[account.Quota.Prefix];
        Publish();
    }

    private void Publish() =>
        uses = [.. from account in accounts where account.Estimate is not null select new QuotaUse(account.Quota, account.Estimate!.Bytes)];

    /// <param name="Accounts">Each with the accepted bytes that its estimate will cover.</param>
    /// <param name="After">The last entry with such bytes. The round starts once it is applied.</param>
    private sealed record Round((QuotaAccount Account, long CoveredBytes)[] Accounts, Term? LedTerm, LogIndex After, bool HasRoutine);
}
