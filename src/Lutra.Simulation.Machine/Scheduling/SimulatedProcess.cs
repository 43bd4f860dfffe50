using Lutra.Storage.Checks;
using Lutra.Storage.Scheduling;

namespace Lutra.Simulation.Machine.Scheduling;

/// <summary>
/// One process on one machine, with its stages, timers and clocks. After <see cref="Kill"/> nothing of it runs, even if it was queued.
/// </summary>
internal sealed class SimulatedProcess : IScheduler
{
    private readonly SimulatedScheduler scheduler;
    private readonly Action<Exception>? crashed;
    // What became due while the process was paused, in order.
    private readonly Queue<Action> held = new();
    // Only for lookups, because its order differs between processes.
    private readonly Dictionary<IStage, StageState> stages = new(ReferenceEqualityComparer.Instance);
    private readonly List<(Predicate<IStage> Slows, TimeSpan Delay, TimeSpan Until)> slowdowns = [];
    private TimeSpan localTimeAtChange;
    private TimeSpan changedAt;

    internal SimulatedProcess(SimulatedScheduler scheduler, string name, Action<Exception>? crashed)
    {
        this.scheduler = scheduler;
        this.crashed = crashed;
        localTimeAtChange = changedAt = scheduler.Now;
        Name = name;
        Time = new VirtualTime(scheduler, this);
    }

    public string Name { get; }

    public bool IsAlive { get; private set; } = true;

    /// <summary>Called after each event of the process.</summary>
    internal Action? AfterEvent { get; set; }

    /// <summary>The clocks of this process. Its timers end with it.</summary>
    public TimeProvider Time { get; }

    /// <summary>The offset of the wall clock from virtual time. The monotonic clock is never changed (pitfall E18).</summary>
    public TimeSpan WallClockOffset { get; set; }

    /// <summary>The process exists but does not run, as under SIGSTOP or in a suspended machine. Its clocks go on.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The speed of the monotonic clock and the timers, relative to virtual time.</summary>
    public double ClockRate { get; private set; } = 1;

    /// <summary>The time of the machine's monotonic clock.</summary>
    internal TimeSpan LocalTime => localTimeAtChange + ((scheduler.Now - changedAt) * ClockRate);

    public void Kill()
    {
        IsAlive = false;
        held.Clear();
    }

    public void Pause() => IsPaused = true;

    /// <summary>Resumes the process, with everything that became due meanwhile.</summary>
    public void Resume()
    {
        IsPaused = false;
        scheduler.After(TimeSpan.Zero, RunHeld);
    }

    /// <summary>Sets the speed of the clock, above 0. Its current time does not jump.</summary>
    public void Drift(double rate)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(rate, 0);
        localTimeAtChange = LocalTime;
        changedAt = scheduler.Now;
        ClockRate = rate;
    }

    public void Ready(IStage stage)
    {
        ArgumentNullException.ThrowIfNull(stage);
        if (!IsAlive)
            return;
        if (!stages.TryGetValue(stage, out var state))
            stages.Add(stage, state = new StageState());
        if (state.IsRunning)
            state.MustStepAgain = true;
        else if (!state.IsQueued)
            Queue(stage, state);
    }

    /// <summary>Runs <paramref name="action"/> after <paramref name="delay"/>, unless the process has ended by then.</summary>
    public void After(TimeSpan delay, Action action) => scheduler.After(ClockRate == 1 ? delay : delay / ClockRate, () => Run(action));

    /// <summary>For <paramref name="duration"/>, each step of the matching stages waits for <paramref name="delay"/> or that time's end.</summary>
    internal void Slow(Predicate<IStage> slows, TimeSpan delay, TimeSpan duration)
    {
        slowdowns.RemoveAll(slowdown => slowdown.Until <= scheduler.Now);
        slowdowns.Add((slows, delay, scheduler.Now + duration));
    }

    private void Queue(IStage stage, StageState state)
    {
        state.IsQueued = true;
        foreach (var (slows, delay, until) in slowdowns)
        {
            if (until <= scheduler.Now || !slows(stage))
                continue;
            scheduler.After(delay < until - scheduler.Now ? delay : until - scheduler.Now, () => Run(() => Step(stage, state)));
            return;
        }

        scheduler.AfterStepTime(() => Run(() => Step(stage, state)));
    }

    private void Step(IStage stage, StageState state)
    {
        state.IsQueued = false;
        state.IsRunning = true;
        bool more;
        try
        {
            using var turn = StageOnly.Enter(stage.Name, isSimulated: true);
            more = stage.Step();
        }
        finally
        {
            state.IsRunning = false;
        }
        if (more || state.MustStepAgain)
        {
            state.MustStepAgain = false;
            Queue(stage, state);
        }
    }

    internal void Run(Action action)
    {
        if (!IsAlive)
            return;
        if (IsPaused || held.Count > 0)
            held.Enqueue(action);
        else
            RunNow(action);
    }

    private void RunHeld()
    {
        while (IsAlive && !IsPaused && held.TryDequeue(out var action))
            RunNow(action);
    }

    private void RunNow(Action action)
    {
        try
        {
            using (StageOnly.Enter("a callback", isSimulated: true))
                action();
            AfterEvent?.Invoke();
        }
        catch (Exception exception) when (crashed is not null)
        {
            Kill();
            crashed(exception);
        }
    }

    private sealed class StageState
    {
        public bool IsQueued { get; set; }

        public bool IsRunning { get; set; }

        public bool MustStepAgain { get; set; }
    }
}
