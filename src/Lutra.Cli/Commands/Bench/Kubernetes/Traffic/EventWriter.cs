using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>Creates Kubernetes' events. Those of an API server share a lease for a while, and nobody renews it.</summary>
internal sealed class EventWriter(KubernetesPlan plan, ObjectKind kind, Measurements measured)
{
    public const int EventsPerLease = 1000;

    private readonly Lock gate = new();
    private readonly Rotation pods = new(plan.Pods);
    private readonly Dictionary<StoreClient, (Task<long> Id, long Granted, int Uses)> leases = [];

    // Microseconds, so that names differ from those of earlier runs.
    private long generation = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1000;

    public ObjectId NewId(long turn) => new(pods[turn / KubernetesPlan.EventsPerPod], Interlocked.Increment(ref generation));

    public async Task CreateAsync(StoreClient client, long turn, long intended, CancellationToken cancellationToken)
    {
        var lease = LeaseOf(client, cancellationToken);
        var leaseId = await lease.Id;
        try
        {
            var id = NewId(turn);
            var (reply, wasRepeated) = await client.TransactAsync(Requests.Create(kind.Key(id), kind.Value(id, 1), leaseId), cancellationToken);
            if (!reply.Succeeded && !wasRepeated)
                measured.Fault($"{kind.Key(id).ToStringUtf8()}: a creation failed, but the key is new");
            measured.Wrote(RequestKind.Event, intended, kind.LengthOf(id));
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound && Stopwatch.GetElapsedTime(lease.Granted) > plan.EventLife)
        {
            // With very short rounds, an event can wait for longer than it would live.
            measured.Count(Tally.Skipped);
        }
    }

    public async Task<long> CountAsync(StoreClient client, CancellationToken cancellationToken) =>
        (await client.RangeAsync(new RangeRequest { Key = kind.Start, RangeEnd = kind.End, CountOnly = true }, cancellationToken)).Count;

    private (Task<long> Id, long Granted, int Uses) LeaseOf(StoreClient client, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!leases.TryGetValue(client, out var lease) || lease.Uses == EventsPerLease || Stopwatch.GetElapsedTime(lease.Granted) > plan.Minute)
                lease = (client.GrantAsync(plan.EventLife + plan.Minute, cancellationToken).AsTask(), Stopwatch.GetTimestamp(), 0);
            return leases[client] = lease with { Uses = lease.Uses + 1 };
        }
    }
}
