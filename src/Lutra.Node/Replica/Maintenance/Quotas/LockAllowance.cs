using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>
/// The space beyond a full quota in which a leader still admits locks and the records of jobs and key rings. It counts the keys that it
/// has admitted, because an estimate of the prefix errs by more than the allowance. Loop only.
/// </summary>
internal sealed class LockAllowance(ReplicaContext context, KeyspaceStore keyspace, RaftNode raft, QuotaStage stage)
{
    private const int AllowanceBytes = 256 * 1024;
    private const int PutBytesMax = 8 * 1024;

    // The admitted keys that may still exist.
    private readonly Dictionary<ReadOnlyMemory<byte>, Charge> charges = new(KeyComparer.Instance);

    // The sum of the charges. At most the allowance.
    private long usedBytes;
    private bool isReclaiming;

    /// <summary>The records with a lease are a cache's tags, whose number has no bound.</summary>
    public static bool Covers(PutOperation put) =>
        put.Key.Length + put.Value.Length <= PutBytesMax
        && KeyKinds.Of(new KeyValue(put.Key, put.Value, default, default, Version: 0, put.Lease)) switch
        {
            KeyKind.Lock => true,
            KeyKind.Record => put is { Lease: 0, IgnoreLease: false },
            _ => false,
        };

    /// <summary>Charges all the puts or none. From half of the allowance on, it looks in the background for keys that are gone.</summary>
    public bool TryCharge(IEnumerable<PutOperation> puts)
    {
        if (usedBytes > AllowanceBytes / 2 && !isReclaiming)
            Reclaim();
        if (usedBytes + puts.Sum(GrowthOf) > AllowanceBytes)
            return false;
        foreach (var put in puts)
        {
            var growth = GrowthOf(put);
            usedBytes += growth;

            // A slice would keep the whole command in memory.
            charges[put.Key.ToArray()] = new Charge(charges.GetValueOrDefault(put.Key).Bytes + growth, raft.Last.Index);
        }

        return true;
    }

    private long GrowthOf(PutOperation put)
    {
        var bytes = KeyUsage.OfPut(put.Key.Length, CompressedValue.EncodingOf(put.Value).Bytes.Length);
        return Math.Max(0, bytes - charges.GetValueOrDefault(put.Key).Bytes);
    }

    private void Reclaim()
    {
        isReclaiming = true;
        var applied = keyspace.Applied.Index;
        var written = charges.Where(charged => charged.Value.After < applied).ToArray();
        stage.Add(
            view => Array.FindAll(written, charged => view.StoredBytesOf(charged.Key.Span) is null),
            gone => context.OnLoop(() =>
            {
                // A key that was put again meanwhile has another charge.
                foreach (var (key, charge) in gone ?? [])
                {
                    if (charges[key] == charge && charges.Remove(key))
                        usedBytes -= charge.Bytes;
                }

                isReclaiming = false;
            }));
    }

    /// <param name="After">The last entry of the log before the key's latest put.</param>
    private readonly record struct Charge(long Bytes, LogIndex After);
}
