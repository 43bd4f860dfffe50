using Lutra.Storage.Checks;
using Lutra.Storage.Scheduling;

namespace Lutra.Simulation.Machine.Scheduling;

/// <summary>
/// The simulator's only thread: an event queue ordered by virtual time, then by a random number from the seed, then by insertion. The same
/// seed and the same calls give the same order of events. Not thread-safe.
/// </summary>
internal sealed class SimulatedScheduler : IScheduler
{
    // A step takes some virtual time, so that time passes even if a stage always has work, and stages that are ready together alternate.
    private const int StepMicrosecondsMax = 10;

    private readonly PriorityQueue<Action, EventKey> events = new();
    private readonly Random order;
    private readonly SimulatedProcess mainProcess;
    private ulong sequence;

    public SimulatedScheduler(ulong seed)
    {
        Rule.IsChecked = true;
        Seed = seed;
        order = RandomFor("order of events");
        mainProcess = new SimulatedProcess(this, "simulation", crashed: null);
    }

    public ulong Seed { get; }

    /// <summary>Virtual time since the start.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>Virtual time for production code.</summary>
    public TimeProvider Time => mainProcess.Time;

    /// <summary>The number of events so far. It is equal in two runs of one seed.</summary>
    public ulong EventsRun { get; private set; }

    /// <summary>A hash of the times of all events so far.</summary>
    public ulong EventHash { get; private set; }

    public bool IsIdle => events.Count == 0;

    /// <summary>
    /// A random stream for one purpose, determined by the seed and <paramref name="purpose"/> alone. Drawing more numbers for one purpose
    /// does not affect the others.
    /// </summary>
    public Random RandomFor(string purpose) => new(StreamSeed.For(Seed, purpose));

    /// <summary>
    /// Creates a process that can be killed. <paramref name="crashed"/> receives an exception from one of its steps, after the process was
    /// killed because of it (pitfall X05). Without it, <see cref="RunOne"/> throws the exception.
    /// </summary>
    public SimulatedProcess StartProcess(string name, Action<Exception>? crashed = null) => new(this, name, crashed);

    public void Ready(IStage stage) => mainProcess.Ready(stage);

    /// <summary>Runs <paramref name="action"/> once <paramref name="delay"/> (not negative) has passed.</summary>
    public void After(TimeSpan delay, Action action)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        ArgumentNullException.ThrowIfNull(action);
        events.Enqueue(action, new EventKey((Now + delay).Ticks, (uint)order.NextInt64(uint.MaxValue), sequence++));
    }

    /// <summary>Runs the next event. Returns false if there is none.</summary>
    public bool RunOne()
    {
        if (!events.TryDequeue(out var action, out var priority))
            return false;
        Now = new TimeSpan(priority.AtTicks);
        EventsRun++;
        EventHash = (EventHash ^ (ulong)Now.Ticks) * 1099511628211;
        action();
        return true;
    }

    /// <summary>
    /// Runs all events of the next <paramref name="duration"/>. Throws if there are more than <paramref name="eventsMax"/>, which means an
    /// endless loop.
    /// </summary>
    public void RunFor(TimeSpan duration, long eventsMax = long.MaxValue)
    {
        var end = Now + duration;
        for (var run = 0L; events.TryPeek(out _, out var next) && next.AtTicks <= end.Ticks; run++)
        {
            if (run >= eventsMax)
                throw new InvalidOperationException($"stuck: {run} events have not advanced the clock beyond {Now}.");
            RunOne();
        }

        Now = end;
    }

    /// <summary>
    /// Runs events until <paramref name="condition"/> holds. Returns false after <paramref name="atMost"/>, or if no events are left.
    /// </summary>
    public bool RunUntil(Func<bool> condition, TimeSpan atMost)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var end = Now + atMost;
        while (!condition())
        {
            if (!events.TryPeek(out _, out var next) || next.AtTicks > end.Ticks)
                return false;
            RunOne();
        }
        return true;
    }

    /// <summary>Runs until no event is left. Throws after <paramref name="eventsMax"/>.</summary>
    public void RunUntilIdle(int eventsMax = 1_000_000)
    {
        for (var run = 0; RunOne(); run++)
        {
            if (run >= eventsMax)
                throw new InvalidOperationException($"Still not idle after {eventsMax} events, at {Now}.");
        }
    }

    internal void AfterStepTime(Action action) => After(TimeSpan.FromMicroseconds(order.Next(StepMicrosecondsMax + 1)), action);
}
