using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Replica.Context;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>
/// Finds out in the background which prefixes a write would enlarge, and keeps the answer until the sender repeats the write. If a value
/// shrinks meanwhile, the write at most restores its former size. Loop only.
/// </summary>
internal sealed class GrowthLookups(ReplicaContext context, KeyspaceStore keyspace)
{
    private const int RunningMax = 1024;

    // Not the stage of the estimates, for which the writes of other prefixes wait.
    private readonly QuotaStage stage = new("quota lookups", keyspace, context.Node.Scheduler);
    private readonly HashSet<ProposalId> running = [];
    private readonly Dictionary<ProposalId, QuotaAccount[]> answers = [];
    private readonly Queue<(ProposalId Request, long AtMillis)> expiries = new();

    /// <summary>The accounts in which a put creates a key or enlarges a value; null until that is known.</summary>
    public QuotaAccount[]? TakeOrBegin(ProposalId request, IEnumerable<QuotaPut> puts)
    {
        while (expiries.TryPeek(out var oldest) && oldest.AtMillis <= context.Node.Clock.NowMillis)
            answers.Remove(expiries.Dequeue().Request);
        if (answers.Remove(request, out var answer) || running.Count >= RunningMax || !running.Add(request))
            return answer;

        // A slice would keep the whole command in memory.
        var byAccount = puts.ToLookup(put => put.Account, put => put with { Key = put.Key.ToArray() });
        stage.Add(
            view => byAccount.Where(account => account.Any(put => put.Enlarges(view))).ToArray(),
            growing => context.OnLoop(() =>
            {
                running.Remove(request);
                answers[request] = [.. (growing ?? [.. byAccount]).Select(account => account.Key)];
                expiries.Enqueue((request, context.Node.Clock.NowMillis + context.Options.RequestTimeoutMillis));
            }));
        return null;
    }
}

/// <param name="StoredBytes">The size of the value after compression.</param>
internal readonly record struct QuotaPut(QuotaAccount Account, ReadOnlyMemory<byte> Key, int StoredBytes)
{
    public bool Enlarges(KeyspaceView view) => view.StoredBytesOf(Key.Span) is not { } replaced || StoredBytes > replaced;
}
