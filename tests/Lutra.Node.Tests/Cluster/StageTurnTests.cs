using Lutra.Abstractions.Threading;
using Lutra.Node.Platform;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Tests.Cluster;

public sealed class StageTurnTests
{
    [Fact]
    public async Task A_slow_step_ends_the_turn_of_a_background_stage()
    {
        var stepsBeforeOther = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var scheduler = new ThreadScheduler((_, failure) => stepsBeforeOther.TrySetException(failure));
        var steps = 0;
        var other = new BackgroundStage(() => stepsBeforeOther.TrySetResult(steps));
        scheduler.Ready(new BackgroundStage(() =>
        {
            scheduler.Ready(other);
            var end = Environment.TickCount64 + 20;
            SpinWait.SpinUntil(() => Environment.TickCount64 > end);
            return ++steps < 3;
        }));

        Assert.Equal(1, await stepsBeforeOther.Task.WaitAsync(TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public async Task Deferred_work_runs_once_and_not_before_the_request_has_been_started()
    {
        var (first, second, later) = (new Work(), new Work(), new Work());
        using (DeferredWork.RunHere(isAlone: true))
        {
            DeferredWork.Queue(first);
            DeferredWork.Queue(second);
            Assert.True(SpinWait.SpinUntil(() => second.Runs > 0, TimeSpan.FromMinutes(2)));
            Assert.Equal(0, first.Runs);
        }

        DeferredWork.Queue(later);
        await Poll.UntilAsync(() => first.Runs > 0 && later.Runs > 0);
        Assert.Equal((1, 1, 1), (first.Runs, second.Runs, later.Runs));
    }

    [Fact]
    public async Task Two_threads_that_wake_each_other_lose_no_signal()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var scheduler = new ThreadScheduler((_, failure) => done.TrySetException(failure));
        var stages = new IStage[2];
        var steps = 0;
        stages[0] = new BackgroundStage(() => Pass(to: 1));
        stages[1] = new BackgroundStage(() => Pass(to: 0)) { Kind = StageKind.LogWriter };
        scheduler.After(TimeSpan.FromMilliseconds(1), () => scheduler.Ready(stages[0]));
        await done.Task.WaitAsync(TimeSpan.FromMinutes(2));

        bool Pass(int to)
        {
            if (++steps < 1000)
                scheduler.Ready(stages[to]);
            else
                done.SetResult();
            return false;
        }
    }

    private sealed class Work : IPoolWork
    {
        private int runs;

        public int Runs => Volatile.Read(ref runs);

        public void Run() => Interlocked.Increment(ref runs);
    }

    private sealed class BackgroundStage(Func<bool> step) : IStage
    {
        public string Name => "test";

        public StageKind Kind { get; init; } = StageKind.Background;

        public bool Step() => step();
    }
}
