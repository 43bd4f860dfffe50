using System.Collections.Concurrent;
using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Requests;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

/// <summary>However a node ends or fails to start, it releases its files, its directory and its port, and ends each request once.</summary>
public sealed class TeardownTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-teardown-").FullName;
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";
    private readonly ManualResetEventSlim running = new(true);
    private readonly ConcurrentDictionary<IFile, string> open = [];
    private readonly ConcurrentQueue<NodeEvent> events = [];
    private int opensLeft = int.MaxValue;
    private volatile bool closesFail;

    public void Dispose()
    {
        running.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_start_that_runs_out_of_descriptors_at_any_file_releases_all_that_it_had_opened()
    {
        await using (var first = await StartAsync())
        {
            await first.WaitUntilReadyAsync();
            await first.PutAsync("name", "otter");
        }

        var failures = 0;
        for (; ; failures++)
        {
            opensLeft = failures;
            if (await Record.ExceptionAsync(async () => await (await StartAsync()).DisposeAsync()) is not { } failure)
                break;
            Assert.Contains("Too many open files", failure.Message);
            Assert.Empty(open.Values);
        }

        // The identity, the tables and the log have several files each.
        Assert.InRange(failures, 5, 100);
        opensLeft = int.MaxValue;
        await using var repaired = await StartAsync();
        await repaired.WaitUntilReadyAsync();
        Assert.Equal("otter", (await repaired.GetAsync("name"))?.Text());
    }

    [Fact]
    public async Task A_part_that_throws_while_the_node_stops_does_not_keep_the_directory()
    {
        await using (var node = await StartAsync())
        {
            await node.WaitUntilReadyAsync();
            closesFail = true;
            await node.StopAsync().WaitAsync(Limit);
            await node.Stopped.WaitAsync(Limit);
        }

        closesFail = false;
        await Poll.UntilAsync(() => events.Any(line => line.Message.Contains("did not stop in order: Cannot close.")));
        await (await StartAsync()).DisposeAsync();
    }

    [Fact]
    public async Task An_exception_on_a_thread_of_the_node_stops_it()
    {
        await using var node = await StartAsync();
        var boundary = await node.Host.Ask((loop, _) => loop.Boundary, default);

        boundary.StartThread("faulty", () => throw new InvalidOperationException("A bug."));

        Assert.Equal("A bug.", (await Assert.ThrowsAsync<InvalidOperationException>(() => node.Stopped.WaitAsync(Limit))).Message);
        Assert.Empty(open.Values);
    }

    [Fact]
    public async Task The_requests_behind_an_input_that_throws_are_ended()
    {
        await using var node = await StartAsync();
        await node.WaitUntilReadyAsync();
        var read = new CountedRead();

        // Both are posted during a step, so the next one takes them together.
        await Record.ExceptionAsync(() => node.Host.Ask((loop, _) =>
        {
            loop.Post(() => throw new InvalidOperationException("A bug."));
            loop.Post(read);
            return true;
        }, default));

        await Assert.ThrowsAsync<InvalidOperationException>(() => node.Stopped.WaitAsync(Limit));
        Assert.Equal(1, read.Completions);
    }

    [Fact]
    public void A_read_that_the_leader_has_refused_is_ended_once_by_repeated_stops()
    {
        var raft = Cluster.Requests.Started(seed: 1, nodes: 1).Leader!.Loop!.Replica!.Raft;
        var reads = new Reads(raft, new NodeClock(TimeProvider.System), new LutraNodeOptions(), new RequestNumbers(origin: 7));
        var read = new CountedRead();
        reads.Submit(read);
        reads.Flush();
        reads.Answer(new ReadAnswer(new RequestNumbers(origin: 7).Next(), Index: null));

        reads.Stop();
        reads.Stop();

        Assert.Equal(1, read.Completions);
    }

    private Task<LutraNode> StartAsync()
    {
        var options = new LutraNodeOptions
        {
            Directory = folder,
            Address = address,
            ListenForPeers = true,
            RequestTimeout = Limit,
            Tuning = new() { Files = new StallingFiles(new OsFiles(folder), running) { Opening = Track } },
        };
        return LutraNode.StartAsync(options, events.Enqueue);
    }

    private ObservedFile Track(IFile file)
    {
        if (Interlocked.Decrement(ref opensLeft) < 0)
        {
            file.Dispose();
            throw new DiskException(file.Path, "open", "Too many open files");
        }

        open[file] = file.Path;
        return new ObservedFile(file)
        {
            Closed = () =>
            {
                open.TryRemove(file, out _);
                if (closesFail && file.Path.EndsWith("hard-state", StringComparison.Ordinal))
                    throw new InvalidOperationException("Cannot close.");
            },
        };
    }

    private sealed class CountedRead : ClientRead
    {
        public int Completions { get; private set; }

        public override void Ready() => Completions++;

        public override void Failed(LutraError error, string message) => Completions++;
    }
}
