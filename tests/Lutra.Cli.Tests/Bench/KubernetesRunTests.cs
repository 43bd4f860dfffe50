using Google.Protobuf;
using Lutra.Cli.Commands.Bench;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Client;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Tests.Bench;

/// <summary>Short runs against a node, some through a faulty server. They expect no latency, because the machine may be busy.</summary>
public sealed class KubernetesRunTests : IAsyncLifetime
{
    private static readonly TimeSpan Length = TimeSpan.FromMilliseconds(80);

    // One heartbeat of each node.
    private static readonly KubernetesPlan Idle = new(10)
    {
        Pods = 40,
        ApiServers = 1,
        QuietKinds = 1,
        Heartbeat = Length,
        Length = Length - TimeSpan.FromMilliseconds(1),
        Relists = false,
        PageSize = 16,
    };

    private static readonly KubernetesPlan Busy = Idle with { IsBusy = true, PodsReplacedPerSecond = 20, Round = TimeSpan.FromMilliseconds(300) };

    private ServedNode node = null!;
    private FaultyStore faulty = null!;

    public async ValueTask InitializeAsync()
    {
        node = await ServedNode.StartAsync();
        faulty = await FaultyStore.StartAsync(node.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await faulty.DisposeAsync();
        await node.DisposeAsync();
    }

    [Fact]
    public async Task A_busy_run_sends_its_schedule_and_finds_no_fault_in_a_sound_store()
    {
        var (fill, result) = await RunAsync(Busy with { ApiServers = 2, Relists = true, Length = TimeSpan.FromMilliseconds(310) }, node.Address);
        var measured = Sound(result);
        Assert.Equal(10 + 10 + 40 + 1 + 10 + 360, fill.Written);
        Assert.InRange(measured[RequestKind.Heartbeat].Count + measured[Tally.Skipped], 39, long.MaxValue);
        Assert.All(
            [RequestKind.NodeStatus, RequestKind.PodWrite, RequestKind.Event, RequestKind.ListPage, RequestKind.Count, RequestKind.Compaction],
            kind => Assert.True(measured[kind].Count > 0, $"{kind}"));
        Assert.Equal(measured[RequestKind.PodWrite].Count, measured[RequestKind.PodGet].Count);
        Assert.True(measured[RequestKind.Relist].Count == 1 || measured[Tally.ListsCompacted] > 0);
        var compacted = await Assert.ThrowsAsync<LutraException>(async () => await node.Node.RangeAsync(new RangeOperation(KeyRange.All, Revision: new Revision(2))));
        Assert.Equal(LutraError.Compacted, compacted.Error);
    }

    [Fact]
    public async Task A_later_run_reuses_the_objects_and_adds_those_that_are_missing()
    {
        var first = Sound((await RunAsync(Idle with { ApiServers = 2 }, node.Address)).Result);
        Assert.Equal((10, 11, 22), (first[RequestKind.Heartbeat].Count, first[Tally.Writes], first[Tally.WatchEvents]));
        var (fill, result) = await RunAsync(Idle with { Nodes = 12, Relists = true }, node.Address);
        Sound(result);
        Assert.Equal((71, 4), (fill.Reused, fill.Written));
        var refusal = await Assert.ThrowsAsync<LutraException>(() => RunAsync(Idle, node.Address));
        Assert.Contains("filled for more than 10 nodes", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("drops", "missing")]
    [InlineData("repeats", "came twice")]
    [InlineData("omits prev_kv", "has no prev_kv")]
    public async Task A_server_that_spoils_one_event_fails_the_run(string fault, string message)
    {
        var events = 0;
        faulty.OnEvent = change => Interlocked.Increment(ref events) != 5 ? [change] : fault switch
        {
            "drops" => [],
            "repeats" => [change, change],
            _ => [new Event { Kv = change.Kv }],
        };
        var (_, result) = await RunAsync(Idle, faulty.Address);
        Assert.Contains(message, Assert.Single(result.Measured.Faults), StringComparison.Ordinal);
        Assert.False(result.IsMet);
    }

    [Fact]
    public async Task A_list_with_a_missing_key_or_a_wrong_value_fails_the_run()
    {
        faulty.OnRange = (request, reply) =>
        {
            if (request.KeysOnly || reply.Kvs.Count != 8)
                return;
            reply.Kvs[0].Value = ByteString.CopyFromUtf8("other");
            reply.Kvs.RemoveAt(1);
        };
        var faults = (await RunAsync(Idle with { Relists = true }, faulty.Address)).Result.Measured.Faults;
        Assert.All(["wrong value", "its count is 8", "differs from"], part => Assert.Contains(faults, fault => fault.Contains(part, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Lost_replies_and_broken_watches_are_survived_and_reported()
    {
        // Of each kind of write, in the fill and after it, the first reply is lost.
        var lost = new HashSet<string>();
        var events = 0;
        faulty.OnEvent = change => Interlocked.Increment(ref events) == 3 ? throw new IOException() : [change];
        faulty.OnTransaction = (request, reply) =>
        {
            lock (lost)
            {
                if (reply.Succeeded && request.Compare is [var compare]
                    && lost.Add($"{compare.Key.ToStringUtf8().Split('/')[2]} {compare.ModRevision == 0} {request.Success[0].RequestCase} {request.Failure.Count}"))
                    throw new IOException();
            }
        };
        var measured = Sound((await RunAsync(Busy with { Compacts = false, ChecksCaches = false }, faulty.Address)).Result);
        Assert.InRange(measured[Tally.Retries], 6, long.MaxValue);
        Assert.InRange(measured[Tally.WatchesResumed], 1, long.MaxValue);
        Assert.Equal(measured[Tally.Writes] - measured[RequestKind.Event].Count, measured[Tally.WatchEvents]);
    }

    [Fact]
    public async Task A_watch_that_is_overtaken_by_a_compaction_lists_again_and_fails_the_run()
    {
        var (broken, watches) = (0L, 0);
        faulty.OnEvent = change => IsLease(change.Kv.Key) && Interlocked.CompareExchange(ref broken, change.Kv.ModRevision, 0) == 0 ? throw new IOException() : [change];
        faulty.OnWatch = async create =>
        {
            if (!IsLease(create.Key) || Interlocked.Read(ref broken) == 0 || Interlocked.Increment(ref watches) > 1)
                return;
            await node.Node.PutAsync("bench/other", "1");
            await node.Node.CompactAsync((await node.Node.PutAsync("bench/other", "2")).Revision);
        };
        var (_, result) = await RunAsync(Idle, faulty.Address);
        Assert.InRange(Sound(result)[Tally.WatchesCompacted], 1, long.MaxValue);
        Assert.False(result.IsMet);

        static bool IsLease(ByteString key) => key.ToStringUtf8().Contains("/leases/", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_that_keeps_failing_ends_the_run_with_the_reason()
    {
        faulty.OnTransaction = (request, _) =>
        {
            if (request.Compare[0].ModRevision > 0)
                throw new IOException();
        };
        var (_, result) = await RunAsync(Idle with { Patience = TimeSpan.Zero }, faulty.Address);
        Assert.Contains("did not respond", result.EndedBy, StringComparison.Ordinal);
        Assert.False(result.IsMet);
    }

    [Fact]
    public async Task Writes_that_are_never_acknowledged_count_with_the_time_that_they_waited()
    {
        faulty.OnTransaction = (request, _) =>
        {
            if (request.Compare[0].ModRevision > 0)
                throw new IOException();
        };

        // More nodes than an API server has writes in progress, so that some heartbeats are never sent.
        var patience = TimeSpan.FromMilliseconds(500);
        var result = (await RunAsync(Idle with { Nodes = 250, Patience = patience }, faulty.Address)).Result;
        var measured = result.Measured;
        Assert.Equal(0, measured[Tally.Writes]);
        Assert.InRange(measured.LongestStall, patience, TimeSpan.MaxValue);
        Assert.InRange(measured.OldestHeartbeat, Length, TimeSpan.MaxValue);
        Assert.InRange(measured[RequestKind.Heartbeat].Count, Math.Clamp(result.Lag.Count - 10, 1, 240), 250);
    }

    [Fact]
    public async Task An_interrupted_run_reports_what_it_has_measured()
    {
        using var interrupt = new CancellationTokenSource();
        faulty.OnEvent = change =>
        {
            _ = interrupt.CancelAsync();
            return [change];
        };
        var (_, result) = await RunAsync(Idle with { Length = TimeSpan.FromHours(1) }, faulty.Address, interrupt.Token);
        Assert.Contains("The run ended early: Ctrl+C was pressed.", KubernetesReport.Summary(result));
        Assert.False(result.IsMet);
    }

    [Fact]
    public void A_skipped_cache_check_fails_the_run_and_a_late_generator_is_named()
    {
        var result = new KubernetesResult(new Measurements(), new StoreVersion("3.6.0"), Length, [], new LatencyHistogram(), TimeSpan.Zero, null);
        Assert.True(result.IsMet);
        Assert.DoesNotContain(KubernetesReport.Summary(result), IsAboutLag);

        result.Measured.Count(Tally.CacheChecksOmitted);
        result.Lag.Add(TimeSpan.FromSeconds(1));
        Assert.False(result.IsMet);
        Assert.Contains(KubernetesReport.Summary(result), IsAboutLag);

        static bool IsAboutLag(string line) => line.StartsWith("The generator fell behind", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_of_others_are_neither_changed_nor_compacted()
    {
        var plan = Idle with { Round = Length / 2, ChecksCaches = false };
        var first = (await node.Node.PutAsync("/registry/pods/web", "1")).Revision;
        var last = (await node.Node.PutAsync("/registry/pods/web", "2")).Revision;
        Assert.Contains("/registry/pods/web", (await Assert.ThrowsAsync<LutraException>(() => RunAsync(plan, node.Address))).Message, StringComparison.Ordinal);
        var foreign = await Assert.ThrowsAsync<LutraException>(() => RunAsync(plan with { Prefix = "/", Compacts = true }, node.Address));
        Assert.Contains("was not written by", foreign.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("lutra del", foreign.Message, StringComparison.Ordinal);
        Assert.Equal(last, (await node.Node.RangeAsync(new RangeOperation(KeyRange.All))).Revision);

        Sound((await RunAsync(plan with { Compacts = false }, node.Address)).Result);
        Assert.Single((await node.Node.RangeAsync(new RangeOperation(KeyRange.All, Revision: first))).KeyValues);
    }

    [Fact]
    public async Task A_key_of_others_that_appears_during_the_run_prevents_the_compaction()
    {
        faulty.OnWatch = async _ => await node.Node.PutAsync("other", "1");
        var (_, result) = await RunAsync(Idle with { Round = Length / 2, ChecksCaches = false }, faulty.Address);
        Assert.Contains("such as other", result.EndedBy, StringComparison.Ordinal);
        Assert.Single((await node.Node.RangeAsync(new RangeOperation(KeyRange.All, Revision: new Revision(2)))).KeyValues);
    }

    private static Measurements Sound(KubernetesResult result)
    {
        Assert.Null(result.EndedBy);
        Assert.Empty(result.Measured.Faults);
        return result.Measured;
    }

    private static async Task<(FillResult Fill, KubernetesResult Result)> RunAsync(KubernetesPlan plan, string address, CancellationToken interrupt = default)
    {
        Uri[] endpoints = [new($"http://{address}")];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        limit.CancelAfter(TimeSpan.FromMinutes(2));
        await using var client = new LutraClient(new LutraClientOptions { Endpoints = endpoints, Timeout = TimeSpan.FromMinutes(1) });
        using var run = new KubernetesRun(plan, client, new StoreAccess(endpoints, null, null, TimeSpan.FromMinutes(1)), limit.Token);
        return (await run.FillAsync((_, work) => work(_ => { })), await run.MeasureAsync(_ => { }));
    }
}
