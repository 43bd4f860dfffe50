using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Maintenance;

public sealed class PrefixQuotaTests
{
    private const int QuotaBytes = 100_000;
    private const int ValueBytes = 2000;

    private static readonly byte[] Value = Incompressible.Bytes(ValueBytes);

    private readonly SimulatedCluster cluster =
        Started(seed: 1, nodes: 3, options => options with { Tuning = options.Tuning with { RetainedLogBytes = 1 << 20 } });

    public PrefixQuotaTests()
    {
        Assert.True(cluster.Scheduler.RunUntil(
            () => cluster.Nodes.All(node => node.Loop?.Replica?.Keyspace.FeatureLevel >= KeyspaceLimits.QuotasFeatureLevel), Long));
        foreach (var prefix in (string[])["a/", "pay/", "shop/", "z/"])
            SetQuota(prefix, QuotaBytes);
    }

    private SimulatedNode Follower => cluster.Nodes.First(node => node.IsUp && node != cluster.Leader);

    [Fact]
    public void A_full_prefix_refuses_only_its_puts_at_every_node_and_raises_no_alarm()
    {
        Fill();
        var nested = new TransactionOperation([], [Put("pay/1")], [new TransactionOperation([], [Put("shop/more")], [])]);
        foreach (var node in cluster.Nodes)
        {
            var refused = Write(node, Put("shop/more"));
            Assert.Equal(LutraError.QuotaExceeded, refused.Error);
            Assert.Contains("shop/", refused.Message, StringComparison.Ordinal);
            Assert.Equal(LutraError.QuotaExceeded, Write(node, nested).Error);
            Assert.All((string[])["pay/1", "shop", "shop0", "other"], key => Assert.True(Write(node, Put(key)).IsDone));
            Assert.True(Write(node, new PutOperation(Bytes("shop/0"), default, IgnoreValue: true)).IsDone);
            Assert.True(Write(node, new DeleteOperation(KeyRange.Single(Bytes("shop/none")))).IsDone);
            Assert.True(Send(node, new GrantLeaseCommand(1 + cluster.Nodes.ToList().IndexOf(node), 60)).IsDone);
            Assert.True(node.Loop!.Replica!.Maintenance.Space.HasRoom);
        }

        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => UseAt(node).IsFull), Long));
    }

    [Fact]
    public void A_full_prefix_accepts_puts_that_take_no_more_space()
    {
        Fill();
        SetQuota("shop/", 1);
        var larger = new PutOperation(Bytes("shop/1"), Incompressible.Bytes(ValueBytes + 1));
        var delete = new DeleteOperation(KeyRange.Single(Bytes("shop/2")));
        foreach (var node in cluster.Nodes)
        {
            Assert.True(Write(node, new TransactionOperation([], [delete, Put("shop/0"), Put("pay/new")], [])).IsDone);
            Assert.True(cluster.Converge(Long));
            Assert.Equal(LutraError.QuotaExceeded, Write(node, new TransactionOperation([], [Put("shop/0")], [larger])).Error);
            Assert.Equal(LutraError.QuotaExceeded, Write(node, new PutOperation(Bytes("shop/2"), default)).Error);
        }

        // Sizes are compared after compression.
        Assert.True(Write(Follower, new PutOperation(Bytes("shop/3"), new byte[2 * ValueBytes])).IsDone);
        Assert.True(cluster.Converge(Long));
        Assert.Equal(LutraError.QuotaExceeded, Write(Follower, Put("shop/3")).Error);
    }

    [Fact]
    public void A_full_prefix_admits_small_locks_and_records_but_no_data()
    {
        Fill();
        SetQuota("shop/", 1);
        Assert.True(Send(Follower, new GrantLeaseCommand(0xab, 600)).IsDone);
        var job = new PutOperation(Bytes("shop/report.schedule"), Bytes("""{"schedule":"0 3 * * *","next":"2027-01-09T03:00:00Z"}"""));
        var entry = new PutOperation(Bytes("shop/lock/ab"), default, Lease: 0xab);
        Assert.All((Operation[])[job, entry], put => Assert.True(Write(Follower, put).IsDone));
        Operation[] refused =
        [
            new PutOperation(Bytes("shop/lock/cd"), default, Lease: 0xab),
            new PutOperation(Bytes("shop/large/ab"), Incompressible.Bytes(9000), Lease: 0xab),
            new PutOperation(Bytes("shop/output-cache/x/tag"), default, Lease: 0xab),
            new TransactionOperation([], [entry, Put("shop/more")], []),
        ];
        Assert.All(refused, put => Assert.Equal(LutraError.QuotaExceeded, Write(Follower, put).Error));
    }

    [Fact]
    public void The_allowance_for_locks_is_fixed_and_returns_when_they_are_released()
    {
        Fill();
        for (var lease = 1; lease <= 3; lease++)
        {
            Assert.True(Send(Follower, new GrantLeaseCommand(lease, 600)).IsDone);
            List<Response> responses = [];
            for (var name = 0; name < 200; name++)
            {
                var entry = Put($"shop/locks/{name}/{lease}") with { Lease = lease };
                cluster.Nodes[name % 3].Requests.Write(new WriteCommand(entry), null, responses.Add);
            }

            Assert.True(cluster.Scheduler.RunUntil(() => responses.Count == 200, Long));
            Assert.InRange(responses.Count(response => response.IsDone) * ValueBytes, 240_000, 256 * 1024);
            Assert.True(Send(Follower, new RevokeLeaseCommand(lease)).IsDone);
        }
    }

    [Fact]
    public void A_revert_may_fill_twice_the_quota()
    {
        Fill();
        var restored = Enumerable.Range(0, 200)
            .TakeWhile(key => Send(Follower, new WriteCommand(Put($"shop/old/{key}")) { IsRevert = true }).IsDone).Count();
        Assert.InRange(restored * ValueBytes, 0.8 * QuotaBytes, 1.1 * QuotaBytes);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("raise")]
    [InlineData("remove")]
    public void Writes_resume_within_two_seconds(string remedy)
    {
        Fill();
        if (remedy == "delete")
            Assert.True(Write(Follower, new DeleteOperation(KeyRange.Prefix(Bytes("shop/1")))).IsDone);
        else
            SetQuota("shop/", remedy == "raise" ? 2 * QuotaBytes : null);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        Assert.True(Write(Follower, Put("shop/more")).IsDone);
    }

    [Fact]
    public void A_burst_stays_within_the_margin_and_holds_up_no_other_prefix()
    {
        Assert.True(Write(Follower, Put("pay/0")).IsDone);
        List<Response> responses = [];
        for (var key = 0; key < 300; key++)
            cluster.Nodes[key % 3].Requests.Write(new WriteCommand(Put($"shop/{key}")), null, responses.Add);
        Assert.True(Write(Follower, Put("pay/1")).IsDone);
        Assert.DoesNotContain(responses, response => !response.IsDone);

        Assert.True(cluster.Scheduler.RunUntil(() => responses.Count == 300, Long));
        Assert.All(responses.Where(response => !response.IsDone), response => Assert.Equal(LutraError.QuotaExceeded, response.Error));
        Assert.InRange(responses.Count(response => response.IsDone) * ValueBytes, 0.9 * QuotaBytes, (1.1 * QuotaBytes) + ValueBytes);
    }

    [Fact]
    public void Overwriting_is_never_refused_below_the_quota()
    {
        List<Response> responses = [];
        for (var write = 0; write < 300; write++)
            cluster.Nodes[write % 3].Requests.Write(new WriteCommand(Put($"shop/{write % 10}")), null, responses.Add);
        Assert.True(cluster.Scheduler.RunUntil(() => responses.Count == 300, Long));
        Assert.All(responses, response => Assert.True(response.IsDone, response.Message));
    }

    [Fact]
    public void A_new_leader_refuses_its_first_put()
    {
        Fill();
        cluster.Leader!.PowerCut();
        Assert.True(cluster.ElectLeader(Long));
        Assert.Equal(LutraError.QuotaExceeded, Write(cluster.Leader!, Put("shop/more")).Error);
        Assert.True(Write(Follower, Put("pay/1")).IsDone);
    }

    [Fact]
    public void Quotas_hold_after_a_restart_and_for_keys_that_were_there_before()
    {
        Assert.True(Write(Follower, Put("old/1")).IsDone);
        SetQuota("old/", ValueBytes / 2);
        Assert.Equal(LutraError.QuotaExceeded, Write(cluster.Leader!, Put("old/2")).Error);
        foreach (var node in cluster.Nodes)
            node.PowerCut();
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(Long));
        Assert.Equal(LutraError.QuotaExceeded, Write(cluster.Leader!, Put("old/2")).Error);
    }

    [Theory]
    [InlineData("election")]
    [InlineData("restart")]
    [InlineData("new quota")]
    public void Only_a_prefix_that_could_be_full_waits_for_an_estimate(string cause)
    {
        // The tables that overlap pay/ are larger than its quota.
        for (var key = 0; key < 100; key++)
            Assert.True(Write(Follower, Put(key % 2 == 0 ? $"other/{key}" : $"rest/{key}")).IsDone);
        Assert.True(Write(Follower, Put("pay/0")).IsDone);
        Fill();
        if (cause == "restart")
        {
            foreach (var node in cluster.Nodes)
                node.PowerCut();
            cluster.StartAll();
        }

        StallEstimates();
        Assert.True(cluster.ElectLeader(Long));
        if (cause == "election")
            TransferTo(Follower);
        foreach (var prefix in cause == "new quota" ? (string[])["pay/", "shop/"] : [])
        {
            SetQuota(prefix, null);
            SetQuota(prefix, QuotaBytes);
        }

        foreach (var node in cluster.Nodes)
        {
            Assert.True(Write(node, Put("pay/1")).IsDone);
            var postponed = Write(node, Put("shop/more"));
            Assert.Equal(LutraError.Unavailable, postponed.Error);
            Assert.Contains("shop/ is within its quota", postponed.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void The_margin_survives_elections_under_a_flood(bool stallsEstimates, bool stallsAppliers)
    {
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        if (stallsEstimates)
            StallEstimates();
        foreach (var node in cluster.Nodes.Where(_ => stallsAppliers))
            node.Process!.Slow(stage => stage.Name == "applier", Long, TimeSpan.FromSeconds(2));
        for (var round = 0; round < 6; round++)
        {
            for (var key = 0; key < 30; key++)
                cluster.Leader!.Requests.Write(new WriteCommand(Put($"shop/{round}/{key}")), null, _ => { });
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(50));
            TransferTo(cluster.Nodes[(cluster.Nodes.ToList().IndexOf(cluster.Leader!) + 1) % 3]);
        }

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.InRange(cluster.Leader!.Loop!.Replica!.Keyspace.Counts.Keys * ValueBytes, QuotaBytes / 2, (1.1 * QuotaBytes) + ValueBytes);
    }

    [Fact]
    [CheckTier]
    public void A_state_transfer_invalidates_the_bound()
    {
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        var behind = cluster.Nodes.Last(node => node != cluster.Leader);
        behind.Pause();
        behind.BreakConnections();
        Fill();
        var large = new PutOperation(Bytes("other"), Incompressible.Bytes(100_000));
        for (var write = 0; write < 40; write++)
            Assert.True(Write(cluster.Leader!, large).IsDone);
        cluster.Scheduler.RunFor(Long);
        StallEstimates();
        behind.Resume();
        Assert.True(cluster.Converge(Long));
        Assert.NotEqual(0, behind.Loop!.Replica!.Keyspace.Tables.InstallationSteps);

        TransferTo(behind);
        Assert.Equal(LutraError.Unavailable, Write(behind, Put("shop/more")).Error);
        Assert.True(Write(behind, Put("pay/1")).IsDone);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_prefixes_that_were_written_or_lost_keys_are_estimated_again(bool expires)
    {
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        var untouched = cluster.Nodes.Select(node => node.Loop!.Replica!.Maintenance.Quotas.Find("pay/"u8)!).ToList();
        var before = untouched.ConvertAll(account => account.Estimate);
        Assert.True(Send(Follower, new GrantLeaseCommand(1, expires ? 8 : 600)).IsDone);
        Assert.True(Write(Follower, Put("shop/0") with { Lease = 1 }).IsDone);
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => UseAt(node).UsedBytes > ValueBytes), Long));
        if (!expires)
            Assert.True(Write(Follower, new DeleteOperation(KeyRange.Prefix(Bytes("s")))).IsDone);
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => UseAt(node).UsedBytes == 0), Long));
        Assert.Equal(before, untouched.ConvertAll(account => account.Estimate));
    }

    [Fact]
    public void Quotas_and_hashed_tokens_wait_until_all_members_read_them()
    {
        var (old, current) = (new FeatureGate(6), new FeatureGate(7));
        var quota = new ReplaceAccountsCommand(1, [], [], []) { Quotas = [("a/", new("a/", 1))] };
        Assert.Contains("0.6.0", Assert.Throws<LutraException>(() => old.Admit(quota)).Message, StringComparison.Ordinal);
        Assert.Same(quota, current.Admit(quota));
        var login = new GrantTokenCommand("u", "abcdefgh", 1);
        Assert.Same(login, old.Admit(login));
        Assert.Equal(login with { RandomPart = TokenText.HashOf("abcdefgh"), IsHashed = true }, current.Admit(login));
    }

    private static PutOperation Put(string key) => new(Bytes(key), Value);

    private static QuotaUse UseAt(SimulatedNode node) =>
        node.Loop!.Replica!.Maintenance.Quotas.Uses.Single(use => use.Quota.Prefix == "shop/");

    private void StallEstimates()
    {
        foreach (var node in cluster.Nodes)
            node.Process!.Slow(stage => stage.Name is "quota estimates" or "quota reports", TimeSpan.FromHours(1), TimeSpan.FromHours(1));
    }

    private void TransferTo(SimulatedNode node)
    {
        var loop = cluster.Leader!.Loop!;
        loop.Post(() => loop.Replica!.Raft.TransferLeadership(node.Loop!.Replica!.Raft.Id));
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Leader == node, Long));
    }

    private void Fill()
    {
        var keys = Enumerable.Range(0, 100).TakeWhile(key => Write(Follower, Put($"shop/{key}")).IsDone).Count();
        Assert.InRange(keys * ValueBytes, 0.9 * QuotaBytes, (1.1 * QuotaBytes) + ValueBytes);
    }

    private void SetQuota(string prefix, long? bytes)
    {
        var command = new ReplaceAccountsCommand(cluster.Leader!.Loop!.Replica!.Keyspace.Auth.Revision, [], [], [])
        {
            Quotas = [(prefix, bytes is { } limit ? new PrefixQuota(prefix, limit) : null)],
        };
        Assert.True(Send(cluster.Leader, command).IsDone);
    }

    private Response Write(SimulatedNode node, Operation operation) => Send(node, new WriteCommand(operation));

    private Response Send(SimulatedNode node, Command command)
    {
        Response? ended = null;
        node.Requests.Write(command, idempotencyKey: null, response => ended = response);
        Assert.True(cluster.Scheduler.RunUntil(() => ended is not null, Long));
        return ended!;
    }
}
