using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Takes a lock, renews its lease, writes while it holds the lock, pauses for longer than the lease lives, and releases the lock or
/// abandons it.
/// </summary>
internal sealed class LockClient(WorkloadContext context, int number, LockWorkload workload) : SequentialClient(context, $"lock client {number}")
{
    private const int LeasesPerClient = 1_000_000;

    private int leases;
    private Held? held;

    /// <summary>Waits until every lock is free, as seen by each of <paramref name="nodes"/>.</summary>
    public void WaitUntilFree(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, WaitUntilFree);

    protected override void SendNext(SimulatedNode node)
    {
        if (held is not { } mine)
            Grant(node);
        else
            Use(node, mine);
    }

    private void WaitUntilFree(SimulatedNode node, Action then) => Read(node, new RangeOperation(LockWorkload.AllLocks, CountOnly: true), response =>
    {
        // A node that was removed meanwhile does not answer.
        if (response.Result is RangeResult { Count: 0 } || node.Loop is null)
            then();
        else
            Context.Scheduler.After(TimeSpan.FromMilliseconds(200), () => WaitUntilFree(node, then));
    });

    private void Grant(SimulatedNode node)
    {
        var lease = ((long)number * LeasesPerClient) + ++leases;
        var ttlSeconds = Random.Next(1, 9);
        var asked = Now;
        Write(node, new GrantLeaseCommand(lease, ttlSeconds) { IsBound = lease % 2 == 1 }, response =>
        {
            // If it is unknown whether the lease was granted, nobody renews it and it expires.
            if (response.IsDone)
                Take(node, new Held(Random.Next(workload.Locks), lease, ttlSeconds, asked));
            else
                Pause();
        });
    }

    private void Take(SimulatedNode node, Held wanted)
    {
        var key = KeyRange.Single(LockWorkload.KeyOf(wanted.Which));
        var asked = Now;
        var take = new TransactionOperation([new Compare(key, CompareTarget.CreateRevision, CompareResult.Equal)], [new PutOperation(key.From, IdOf(wanted), wanted.Lease)], []);
        Write(node, new WriteCommand(take), response =>
        {
            if (response.Result is TransactionResult { Succeeded: true } done)
                Has(wanted, done.Revision.Value, asked);
            else if (response.IsUnknown)
                Check(node, wanted, key, asked);
            else
                Pause();
        });
    }

    // It may hold the lock without knowing it.
    private void Check(SimulatedNode node, Held wanted, KeyRange key, TimeSpan asked) => Read(node, new RangeOperation(key), response =>
    {
        if (response.Result is RangeResult { KeyValues: [var found] } && found.Value.Span.SequenceEqual(IdOf(wanted)))
            Has(wanted, found.CreateRevision.Value, asked);
        else
            Pause();
    });

    private void Has(Held wanted, long token, TimeSpan asked)
    {
        held = wanted with { Token = token };
        workload.Taken(wanted.Which, token, asked, $"client {number}");
        workload.Renewed(wanted.Which, token, wanted.GrantAsked, wanted.TtlSeconds);
        Pause();
    }

    private void Use(SimulatedNode node, Held mine)
    {
        switch (Random.Next(16))
        {
            case 0:
                GiveUp(node, mine);
                break;
            case 1:
                // It abandons the lock, and the lease expires.
                held = null;
                Pause();
                break;
            case < 4:
                PauseFor(mine, 2);
                break;
            case 4:
                CheckRemainingTime(node, mine);
                break;
            case < 11:
                Renew(node, mine);
                break;
            default:
                WriteUnder(node, mine);
                break;
        }
    }

    private void Renew(SimulatedNode node, Held mine)
    {
        var asked = Now;
        Request(node, new LeaseQuestion(mine.Lease, Renews: true), answer =>
        {
            if (answer.Error is null)
                workload.Renewed(mine.Which, mine.Token, asked, answer.TtlSeconds);
            else if (answer.Error == LutraError.LeaseNotFound)
                Lost(mine);

            // Almost as long as the lease must live, to detect an early end.
            if (answer.Error is null && Random.Next(3) == 0)
                PauseFor(mine, 1);
            else
                Pause();
        });
    }

    // Does not renew the lease.
    private void CheckRemainingTime(SimulatedNode node, Held mine) => Request(node, new LeaseQuestion(mine.Lease, Renews: false), answer =>
    {
        if (answer.Error is null)
            workload.Left(mine.Which, mine.Token, answer.RemainingSeconds, answer.TtlSeconds);
        else if (answer.Error == LutraError.LeaseNotFound)
            Lost(mine);
        Pause();
    });

    private void PauseFor(Held mine, double lifetimesMax) => ContinueAfter(TimeSpan.FromSeconds(lifetimesMax * mine.TtlSeconds * Random.NextDouble()));

    private void WriteUnder(SimulatedNode node, Held mine)
    {
        var guarded = new PutOperation(LockWorkload.GuardedBy(mine.Which), IdOf(mine));
        Write(node, new WriteCommand(new TransactionOperation([IsMine(mine)], [guarded], [])), response =>
        {
            if (response.Result is TransactionResult { Succeeded: true } done)
                workload.Written(mine.Which, mine.Token, done.Revision.Value);
            else if (response.Result is TransactionResult)
                Lost(mine);
            Pause();
        });
    }

    private void GiveUp(SimulatedNode node, Held mine)
    {
        held = null;
        workload.GivenUp(mine.Which, mine.Token);
        Command giveUp = Random.Next(2) == 0
            ? new RevokeLeaseCommand(mine.Lease)
            : new WriteCommand(new TransactionOperation([IsMine(mine)], [new DeleteOperation(KeyRange.Single(LockWorkload.KeyOf(mine.Which)))], []));
        Write(node, giveUp, _ => Pause());
    }

    private void Lost(Held mine)
    {
        held = null;
        workload.FoundGone(mine.Which, mine.Token);
    }

    private static Compare IsMine(Held mine) =>
        new(KeyRange.Single(LockWorkload.KeyOf(mine.Which)), CompareTarget.CreateRevision, CompareResult.Equal, mine.Token);

    private static byte[] IdOf(Held held) => Encoding.UTF8.GetBytes(held.Lease.ToString(CultureInfo.InvariantCulture));

    private void Pause() => ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(20, 300)));

    private sealed record Held(int Which, long Lease, long TtlSeconds, TimeSpan GrantAsked)
    {
        public long Token { get; init; }
    }
}
