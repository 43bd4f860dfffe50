using Lutra.Keyspace.Commands;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Keeps one lease alive for as long as it can, and takes a new one when that has expired. Unlike the lease of a lock, this one lives
/// through checkpoints, changes of leader and state transfers.
/// </summary>
internal sealed class SessionClient(WorkloadContext context, Action<string> violated) : SequentialClient(context, "session client")
{
    // No other workload has leases from here on.
    private long lease = 900_000_000_000;
    private long ttlSeconds;

    // Until when the lease must live; null while there is none.
    private TimeSpan? promisedUntil;

    /// <summary>Mostly, leaders write the remaining time of these leases to the log several times in their life.</summary>
    public static LutraNodeOptions WithCheckpoints(LutraNodeOptions options, IReadOnlyCollection<string> workloads, Random random)
    {
        if (random.Next(4) == 0)
            return options;
        var leases = options.Tuning.Leases with
        {
            CheckpointedAboveMillis = Math.Min(options.Tuning.Leases.CheckpointedAboveMillis, 8000),
            CheckpointEveryMillis = Math.Min(options.Tuning.Leases.CheckpointEveryMillis, random.Next(500, 2000)),
        };
        return options with { Tuning = options.Tuning with { Leases = leases } };
    }

    protected override void SendNext(SimulatedNode node)
    {
        if (promisedUntil is null)
            Grant(node);
        else
            Renew(node);
    }

    private void Grant(SimulatedNode node)
    {
        var asked = Now;
        lease++;
        ttlSeconds = Random.Next(9, 16);
        Write(node, new GrantLeaseCommand(lease, ttlSeconds), response =>
        {
            if (response.IsDone)
                Promised(asked);
            else
                Continue();
        });
    }

    private void Renew(SimulatedNode node)
    {
        var asked = Now;
        Request(node, new LeaseQuestion(lease, Renews: true), answer =>
        {
            if (answer.Error is null)
            {
                Promised(asked);
                return;
            }

            if (answer.Error == LutraError.LeaseNotFound)
                Expired();
            Continue();
        });
    }

    private void Expired()
    {
        if (Now < promisedUntil)
            violated($"I12: lease {lease} has expired by {Now}, although it was renewed until {promisedUntil}");
        promisedUntil = null;
    }

    private void Promised(TimeSpan asked)
    {
        promisedUntil = asked + (TimeSpan.FromSeconds(ttlSeconds) / Context.ClockRateMax) - LockWorkload.ClockError;
        ContinueAfter(TimeSpan.FromSeconds(ttlSeconds / 2.0 * Random.NextDouble()));
    }
}
