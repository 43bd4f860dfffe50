using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Compression;
using System.IO.Pipelines;
using Google.Protobuf;
using Lutra.Cli.Commands.Bench;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Cli.Commands.Bench.Kubernetes.Traffic;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Tests.Bench;

/// <summary>The parts of the Kubernetes benchmark that need no store.</summary>
public sealed class KubernetesModelTests
{
    [Theory]
    [InlineData(100, 3000, 3, 2)]
    [InlineData(5000, 150_000, 3, 100)]
    [InlineData(100_000, 900_000, 6, 2500)]
    [InlineData(200_000, 1_800_000, 6, 5000)]
    public void The_cluster_grows_with_its_nodes(int nodes, int pods, int apiServers, double eventsPerSecond)
    {
        var plan = new KubernetesPlan(nodes) { IsBusy = true };
        Assert.Equal((pods, apiServers, eventsPerSecond), (plan.Pods, plan.ApiServers, plan.EventsPerSecond));
    }

    [Theory]
    [InlineData("lease")]
    [InlineData("node")]
    [InlineData("pod")]
    [InlineData("event")]
    public void Values_are_distinct_and_compress_like_those_of_an_api_server(string name)
    {
        byte[][] real = [.. ObjectSamples.Read().Where(sample => sample.Kind == name).Select(sample => sample.Value)];
        var kind = new ObjectKind("bench/", name, "IIII", name, 9999, isWritten: true);
        byte[][] made = [.. real.Select((_, group) => kind.Value(new ObjectId(group * ObjectId.GroupSize), 7).ToByteArray())];
        Assert.Equal(real.Select(value => value.Length), made.Select(value => value.Length));
        Assert.InRange((double)made.Sum(Compressed) / real.Sum(Compressed), 0.97, 1.03);
        Assert.InRange((double)Compressed([.. made.SelectMany(value => value)]) / Compressed([.. real.SelectMany(value => value)]), 0.95, 1.25);
        var values = Enumerable.Range(0, 48).SelectMany(at => new[] { (0, 1), (0, 2), (1, 1) }.Select(each => kind.Value(new ObjectId(at * 15, each.Item1), each.Item2)));
        Assert.Equal(3 * 48, values.Distinct().Count());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3000)]
    public void A_rotation_visits_every_index_once_in_each_lap(int count)
    {
        var rotation = new Rotation(count);
        Assert.Equal(Enumerable.Range(0, count), Enumerable.Range(7 * count, count).Select(turn => rotation[turn]).Order());
    }

    [Fact]
    public async Task Work_keeps_its_intended_start_when_the_generator_is_late()
    {
        var schedule = new Schedule();
        List<(long Intended, long Started)> turns = [];
        schedule.Add(TimeSpan.Zero, 1000, (turn, intended) =>
        {
            turns.Add((intended, Stopwatch.GetTimestamp()));
            SpinWait.SpinUntil(() => turn != 2 || Stopwatch.GetElapsedTime(intended).TotalMilliseconds > 10);
        });
        await schedule.RunAsync(TimeSpan.FromMilliseconds(19.5), () => false, CancellationToken.None);
        Assert.Equal(Enumerable.Range(0, 20), turns.Select(turn => (int)Math.Round(Stopwatch.GetElapsedTime(turns[0].Intended, turn.Intended).TotalMilliseconds)));
        Assert.All(turns, turn => Assert.True(turn.Started >= turn.Intended));
        Assert.InRange(schedule.Lag.MaxMicros, 8900, long.MaxValue);
    }

    [Fact]
    public async Task Writes_beyond_the_limit_wait_in_order_and_a_large_backlog_ends_the_run()
    {
        using var tasks = new RunTasks(backlogMax: 250, CancellationToken.None);
        var replies = Enumerable.Range(0, 451).Select(_ => new TaskCompletionSource()).ToArray();
        ConcurrentQueue<(long Turn, long Intended)> sent = [];
        var lanes = new Lanes(
            (turn, intended) =>
            {
                sent.Enqueue((turn, intended));
                return replies[turn].Task;
            },
            tasks);
        for (var turn = 0; turn < 450; turn++)
            lanes.Start(turn, 1000 + turn);
        Assert.Equal((200, null), (sent.Count, tasks.ReasonOfEnd()));
        lanes.Start(450, 1450);
        Assert.Equal("More than 250 requests were waiting.", tasks.ReasonOfEnd());
        replies[7].SetResult();
        await Poll.UntilAsync(() => sent.Count > 200);
        Assert.Equal((200, 1200), sent.Last());
        Array.ForEach(replies, reply => reply.TrySetResult());
        await tasks.DrainAsync();
        Assert.Equal(451, sent.Distinct().Count());
    }

    [Theory]
    [InlineData("PodWrite", 1100, "single_object_p99")]
    [InlineData("Count", 31_000, "list_p99")]
    [InlineData("FreshCache", 210, "fresh_cache_p99")]
    [InlineData("Compaction", 50_000, null)]
    public void One_slow_kind_of_request_misses_its_objective_among_many_fast_ones(string kind, int millis, string? missed)
    {
        var measured = new Measurements();
        for (var count = 0; count < 1000; count++)
            measured[RequestKind.Heartbeat].Add(TimeSpan.FromMilliseconds(990));
        measured[Enum.Parse<RequestKind>(kind)].Add(TimeSpan.FromMilliseconds(millis));
        var result = new KubernetesResult(measured, new StoreVersion("3.6.0"), TimeSpan.FromSeconds(1), [], new LatencyHistogram(), TimeSpan.Zero, null);
        Assert.Equal((missed, missed is null), (result.Objectives.SingleOrDefault(objective => objective.IsMet == false)?.Id, result.IsMet));
    }

    [Fact]
    public void Only_a_higher_term_counts_as_a_change_of_leader()
    {
        var measured = new Measurements();
        foreach (var term in (ulong[])[2, 2, 4, 2, 4])
            measured.SawTerm(term);
        Assert.Equal(1, measured[Tally.LeaderChanges]);
    }

    [Theory]
    [InlineData("3.4.23", false)]
    [InlineData("3.4.31", true)]
    [InlineData("3.5.12", false)]
    [InlineData("3.5.13", true)]
    [InlineData("3.7.0-rc.1", true)]
    public void Progress_is_requested_only_from_versions_that_keep_it_in_order(string version, bool isRequested) => Assert.Equal(isRequested, new StoreVersion(version).HasProgress);

    [Fact]
    public async Task A_page_is_parsed_while_it_arrives_and_must_be_complete()
    {
        var page = new RangeResponse { Header = new ResponseHeader { Revision = 9 }, More = true, Count = 300 };
        int[] sizes = [0, 100, 300_000, 200];
        page.Kvs.AddRange(sizes.Select(size => new Protocol.Etcd.KeyValue { Version = 1, Value = ByteString.CopyFrom(new byte[size]) }));
        byte[] body = [0, 0, 0, 0, 0, .. page.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), page.CalculateSize());
        var pipe = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        List<int> found = [];
        var reading = RangeReader.ReadAsync(pipe.Reader.AsStream(), key => found.Add(key.Value.Length), CancellationToken.None).AsTask();
        foreach (var part in body[..200].Chunk(1).Append(body[200..]))
            await pipe.Writer.WriteAsync(part);
        await Poll.UntilAsync(() => found.Count == sizes.Length);
        await pipe.Writer.CompleteAsync();
        Assert.Equal(new RangeResponse { More = true, Count = 300 }, await reading);
        Assert.Equal(sizes, found);
        foreach (var missing in (int[])[1, 3, body.Length - 2])
            await Assert.ThrowsAsync<GrpcException>(() => RangeReader.ReadAsync(new MemoryStream(body[..^missing]), _ => { }, CancellationToken.None).AsTask());
    }

    private static int Compressed(byte[] value)
    {
        Assert.True(BrotliEncoder.TryCompress(value, new byte[value.Length], out var length, quality: 2, window: 22));
        return length;
    }
}
