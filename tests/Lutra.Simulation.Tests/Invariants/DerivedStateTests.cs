using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Loop;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Tests.Invariants;

/// <summary>The tables or the memory of a node are changed behind its back. The checks during a run must see each change.</summary>
public sealed class DerivedStateTests
{
    private const long Lease = 7;
    private const int TtlSeconds = 60;

    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    private readonly SimulatedCluster cluster = new(1, 1, options => options with { Tuning = options.Tuning with { CountBucketKeys = 2 } });
    private readonly InvariantChecker invariants;
    private readonly StateSampler samples;
    private readonly LeaseCountdownCheck countdowns;

    public DerivedStateTests()
    {
        invariants = new InvariantChecker(cluster, new Supervisor(cluster, RandomScenario.Draw(1) with { Voters = 1 }, []), (_, _) => { });
        samples = new StateSampler(cluster, invariants);
        countdowns = new LeaseCountdownCheck(cluster, invariants, clockRateMax: 1);
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(Long));
        Write(new GrantLeaseCommand(Lease, TtlSeconds));
        for (byte key = 1; key <= 40; key++)
            Write(new WriteCommand(new PutOperation(new[] { key }, new[] { key }, key == 1 ? Lease : 0)));
        Assert.Null(Look());
        Assert.Null(Look());
    }

    private SimulatedNode Node => cluster.Nodes[0];

    private RunningReplica Replica => Node.Loop!.Replica!;

    [Fact]
    public void I25_a_key_that_the_counts_do_not_know_is_seen()
    {
        CopyVersion(from: 20, to: [20, 1]);
        Assert.Matches("^I25 .* (counts|has) 4[01] keys", Look());
    }

    [Fact]
    public void I25_a_key_that_its_lease_does_not_list_is_seen()
    {
        CopyVersion(from: 1, to: [2]);
        Assert.Matches("^I25 .* lists other keys for lease 7", Look());
    }

    [Fact]
    public void I25_a_state_in_memory_that_differs_from_the_tables_is_seen()
    {
        using var earlier = Replica.Keyspace.Pin();
        Write(new WriteCommand(new DeleteOperation(KeyRange.All)));
        Assert.NotNull(DerivedStateCheck.OfMemory(Replica.Keyspace, earlier));
    }

    [Fact]
    public void I26_a_revision_that_has_changed_is_seen()
    {
        StoredValue.Change(Replica, [20]);
        Assert.StartsWith("I26", Look(), StringComparison.Ordinal);
    }

    [Fact]
    public void I27_a_read_that_lacks_a_committed_entry_is_seen()
    {
        Node.ReadBegins!()(invariants.CommittedLog.Last);
        Assert.Null(invariants.Violation);
        Node.ReadBegins()(invariants.CommittedLog.Last.Previous);
        Assert.StartsWith("I27", invariants.Violation, StringComparison.Ordinal);
    }

    [Fact]
    public void I12_a_countdown_that_has_missed_a_renewal_is_seen()
    {
        Node.LeaseRenewed = countdowns.Renewed;
        Node.Requests.AskLease(new LeaseQuestion(Lease, Renews: true), answer => Assert.Null(answer.Error));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.Null(Look());
        countdowns.Renewed(Lease, cluster.Scheduler.Now);
        Assert.Matches("^I12 .* although its renewal", Look());
    }

    [Fact]
    public void I12_a_lease_without_a_countdown_is_seen()
    {
        Replica.State.Leases.Changed([new LeaseChange(Lease, Now: null)]);
        Assert.Matches("^I12 .* has no countdown", Look());
    }

    private string? Look()
    {
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        samples.Check();
        countdowns.Check();
        return invariants.Violation;
    }

    private void Write(Command command)
    {
        Response? response = null;
        Node.Requests.Write(command, null, ended => response = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => response is { IsDone: true }, Long), response?.Message);
    }

    private void CopyVersion(byte from, byte[] to)
    {
        var tables = Replica.Tables;
        using var view = tables.Pin();
        Assert.True(view.TryGet([StoredValue.Space, from], ulong.MaxValue, out _, out var value));
        tables.Put([StoredValue.Space, .. to], (ulong)Replica.Keyspace.Revision.Value, value.Span);
        tables.Publish(tables.Applied);
    }
}
