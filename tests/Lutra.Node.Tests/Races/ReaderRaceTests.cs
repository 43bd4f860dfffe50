using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Checks;
using Lutra.Storage.Tables;

namespace Lutra.Node.Tests.Races;

/// <summary>
/// Reads and watches of every kind race with writes, compactions, flushes and merges on real threads. The simulator runs each step of a
/// stage in one piece, so it cannot find a missing lock, or two values that are published in the wrong order. Every result is compared
/// with a <see cref="WriteScript"/>. Threads pause in each <see cref="RaceWindow"/> now and then, which would slow other tests.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class ReaderRaceTests : IAsyncLifetime
{
    // How far compactions and readers of the history stay behind the newest revision.
    private const int HistoryRevisions = 100;

    // A prime, so that the pause does not always fall on the same window of a loop.
    private const int WindowsPerPause = 23;

    private static readonly TimeSpan Hangs = TimeSpan.FromMinutes(5);

    // So small that every limit is reached many times.
    private static readonly LutraNodeOptions Options = new()
    {
        InMemory = true,
        MemtableBytes = 64 * 1024,
        RequestTimeoutMillis = 120_000,
        Tuning = new NodeTuning
        {
            CountBucketKeys = 2,
            RecentKeys = 16,
            Tables = new TableOptions(BlockBytes: 512, TableBytes: 8 * 1024, BlockCacheBytes: 16 * 1024),
            Watches = new WatchTuning { QueueBytesMax = 4096, StepChanges = 8, StepBytes = 1024 },
        },
    };

    private readonly int seed = Seeded.Seed();
    private readonly CancellationTokenSource failed = new();
    private WriteScript script = null!;
    private LutraNode node = null!;
    private long acknowledged = 1;
    private long compacted;
    private long windows;

    /// <summary>Raised before a compaction begins.</summary>
    private long Compacted => Volatile.Read(ref compacted);

    private long Acknowledged => Volatile.Read(ref acknowledged);

    private bool IsWriting => Acknowledged < script.Last && !failed.IsCancellationRequested;

    public async ValueTask InitializeAsync()
    {
        script = new WriteScript(new Random(seed), Tier.Pick(1000, check: 10_000, full: 50_000));
        node = await LutraNode.StartAsync(Options);
        await node.WaitUntilReadyAsync();
        RaceWindow.Pause = PauseForWrites;
    }

    public async ValueTask DisposeAsync()
    {
        RaceWindow.Pause = null;
        await node.DisposeAsync();
        failed.Dispose();
    }

    [Fact]
    public Task A_read_sees_one_whole_revision_and_none_older_than_its_caller_has_seen() => RaceAsync(ReadAsync, ReadAsync, ReadAsync);

    [Fact]
    public Task K02_a_watch_reports_no_progress_ahead_of_its_events() => RaceAsync(PollAsync, PollAsync, AwaitAsync, AwaitAsync);

    /// <summary>Lets writes pass through the window. The wait is limited, because the writes may need this very thread.</summary>
    private void PauseForWrites()
    {
        if (Interlocked.Increment(ref windows) % WindowsPerPause != 0)
            return;
        var before = Acknowledged;
        SpinWait.SpinUntil(() => Acknowledged > before + 1, millisecondsTimeout: 2);
    }

    private async Task RaceAsync(params Func<Random, Task>[] readers)
    {
        Task[] running = [.. readers.Select((reader, number) => Task.Run(() => RepeatAsync(reader, new Random(seed + number + 1))))];
        await Task.WhenAll([.. running, Task.Run(() => RepeatAsync(WriteAsync, new Random(seed)))]).WaitAsync(Hangs);
    }

    private async Task RepeatAsync(Func<Random, Task> action, Random random)
    {
        try
        {
            while (IsWriting)
            {
                await action(random);
                await Task.Yield();
            }
        }
        catch (OperationCanceledException) when (failed.IsCancellationRequested)
        {
            // Another task has the reason.
        }
        catch
        {
            await failed.CancelAsync();
            throw;
        }
    }

    /// <summary>The writes of the embedding program keep their order, so several can be under way.</summary>
    private async Task WriteAsync(Random random)
    {
        var first = Acknowledged + 1;
        var count = (int)Math.Min(random.Next(1, 4), script.Last + 1 - first);
        var writes = Enumerable.Range(0, count).Select(at => node.TransactAsync(script.TransactionOf(first + at)).AsTask()).ToArray();
        foreach (var write in writes)
        {
            Assert.Equal(Acknowledged + 1, (await write).Revision.Value);
            Interlocked.Increment(ref acknowledged);
        }

        var floor = Acknowledged - random.Next(HistoryRevisions);
        if (floor > Compacted && random.Next(50) == 0)
        {
            Volatile.Write(ref compacted, floor);
            await node.CompactAsync(new Revision(floor));
        }
    }

    private async Task ReadAsync(Random random)
    {
        var seen = Math.Max(Acknowledged, node.Revision.Value);
        var range = new RangeOperation(WriteScript.AnyRange(random), Limit: random.Next(2) * random.Next(10))
        {
            Revision = random.Next(3) == 0 ? new Revision(Math.Max(1, seen - random.Next(HistoryRevisions))) : default,
            Descending = random.Next(4) == 0,
            CountOnly = random.Next(4) == 0,
        };
        try
        {
            if (random.Next(8) == 0)
            {
                var all = new RangeOperation(KeyRange.All);
                var both = await node.TransactAsync(new TransactionOperation([], [range, all], []));
                AssertResult(range, (RangeResult)both.Results[0], both.Revision, seen);
                AssertResult(all, (RangeResult)both.Results[1], both.Revision, seen);
                return;
            }

            var result = await node.RangeAsync(range, new ReadOptions(random.Next(8) == 0 ? Consistency.Linearizable : Consistency.Local));
            AssertResult(range, result, result.Revision, seen);
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.Compacted)
        {
            Assert.NotEqual(default, range.Revision);
            AssertCompacted(range.Revision.Value);
        }
    }

    private void AssertResult(RangeOperation range, RangeResult result, Revision newest, long seen)
    {
        Assert.InRange(newest.Value, seen, script.Last);
        var keys = script.KeysAt((range.Revision == default ? newest : range.Revision).Value, range.Range).ToArray();
        var ordered = range.Descending ? keys.AsEnumerable().Reverse() : keys;
        var expected = range.CountOnly ? [] : ordered.Take(range.Limit > 0 ? (int)range.Limit : keys.Length);
        Assert.Equal(keys.Length, result.Count);
        Assert.Equal(expected.Select(WriteScript.TextOf), result.KeyValues.Select(WriteScript.TextOf));
    }

    /// <summary>Asks for events and for progress in a tight loop, on a thread of its own.</summary>
    private Task PollAsync(Random random) => WatchAsync(random, isFromNow: false, (watch, last) => Task.Factory.StartNew(
        () =>
        {
            var expected = new ExpectedWatch(script, watch, watch.From.Value, () => Compacted);
            using var open = node.As(Caller.Inside).OpenWatchReader(watch, signal: () => { });
            for (var turn = 1; expected.Next <= last; turn++)
            {
                failed.Token.ThrowIfCancellationRequested();
                if (open.Watcher.Progress() is { Value: > 0 } progress)
                    expected.Reached(progress);
                if (open.TryTake() is { } batch)
                {
                    AssertReadable(batch);
                    expected.Took(batch);
                }

                if (turn % 256 == 0)
                    Thread.Yield();
            }
        },
        failed.Token,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default));

    /// <summary>A client that has an event can read its revision at the same node.</summary>
    private void AssertReadable(WatchBatch batch)
    {
        var any = new RangeOperation(KeyRange.Single("any"u8.ToArray()));
        var result = node.RangeAsync(any, new ReadOptions(Consistency.Local)).AsTask().GetAwaiter().GetResult();
        Assert.InRange(result.Revision.Value, batch.Revision.Value, script.Last);
    }

    /// <summary>Waits for the signal of the watch. Unless it gets progress too, it hangs if a signal is lost.</summary>
    private Task AwaitAsync(Random random) => WatchAsync(random, isFromNow: random.Next(3) == 0, async (watch, last) =>
    {
        var before = Acknowledged;
        watch = random.Next(2) == 0 ? watch with { ProgressEvery = TimeSpan.FromMilliseconds(1) } : watch;
        ExpectedWatch? expected = null;
        await foreach (var batch in node.WatchAsync(watch, failed.Token))
        {
            // The first batch tells where the watch begins.
            if (expected is null)
                Assert.True(watch.From == default ? batch.Revision.Value >= before : batch.Revision.Value == watch.From.Value - 1);
            expected ??= new ExpectedWatch(script, watch, batch.Revision.Value + 1, () => Compacted);
            expected.Took(batch);
            if (!script.ChangesOf(watch, expected.Next, last).Any())
                return;
        }

        Assert.Fail("The watch has ended by itself.");
    });

    /// <param name="follow">Follows the watch up to a revision.</param>
    private async Task WatchAsync(Random random, bool isFromNow, Func<WatchOperation, long, Task> follow)
    {
        var first = Math.Clamp(Acknowledged + (random.Next(2) == 0 ? random.Next(3) : -random.Next(HistoryRevisions)), 2, script.Last);
        var without = random.Next(6);
        var watch = new WatchOperation(WriteScript.AnyRange(random), isFromNow ? default : new Revision(first))
        {
            ReturnPrevious = random.Next(2) == 0,
            NoPuts = without == 0,
            NoDeletes = without == 1,
            AllowPartialRevisions = random.Next(2) == 0,
        };
        try
        {
            await follow(watch, Math.Min(Acknowledged + random.Next(40), script.Last));
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.Compacted)
        {
            AssertCompacted(first);
        }
    }

    private void AssertCompacted(long revision) =>
        Assert.True(revision < Compacted, $"Revision {revision} is called compacted, but the store is compacted to {Compacted} at most.");
}
