using Lutra.Abstractions;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Network;

/// <summary>
/// All machines of a simulation and the links between them. Each direction of a link can be cut or blocked. Bytes in transit are then held
/// in order, as TCP does, and continue once the link is restored. The same seed gives the same order of events.
/// </summary>
internal sealed class NetworkFabric
{
    /// <summary>How long an unanswered connection attempt takes to fail.</summary>
    internal static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    // Sorted, so that two runs of one seed iterate in the same order.
    private readonly SortedDictionary<string, SimulatedNetwork> machines = new(StringComparer.Ordinal);
    private readonly SortedSet<(string From, string To)> cuts = [];
    private readonly SortedSet<string> isolated = new(StringComparer.Ordinal);
    private readonly SortedDictionary<(string From, string To), TimeSpan> clogs = [];
    private readonly SortedDictionary<(string From, string To), (TimeSpan Until, TimeSpan Delay, long BytesPerMillisecond)> slowed = [];
    private readonly List<Pipe> pipes = [];

    public NetworkFabric(SimulatedScheduler scheduler)
    {
        ArgumentNullException.ThrowIfNull(scheduler);
        Scheduler = scheduler;
        Random = scheduler.RandomFor("network");
    }

    /// <summary>Can be changed at any time. Applies to everything sent from then on.</summary>
    public NetworkFaults Faults { get; set; } = NetworkFaults.None;

    /// <summary>Changes single Raft messages; null: nothing does.</summary>
    internal MessageShuffler? Shuffler { get; set; }

    /// <summary>Records messages; null: nothing is recorded.</summary>
    internal Recording.RunRecording? Recording { get; set; }

    /// <summary>The number of bytes delivered so far. It is equal in two runs of one seed.</summary>
    public long DeliveredBytes { get; internal set; }

    internal SimulatedScheduler Scheduler { get; }

    internal Random Random { get; }

    /// <summary>
    /// Connects a machine: <paramref name="process"/> now runs on it in place of any earlier one. Its addresses are "<paramref
    /// name="host"/>:anything".
    /// </summary>
    public SimulatedNetwork Start(string host, SimulatedProcess process)
    {
        if (machines.TryGetValue(host, out var before))
            before.Kill();
        var machine = machines[host] = new SimulatedNetwork(this, host, process);
        DeliverPending();
        return machine;
    }

    /// <summary>Cuts the direction from <paramref name="from"/> to <paramref name="to"/>. The other direction still works.</summary>
    public void Cut(string from, string to) => cuts.Add((from, to));

    public void CutBoth(string one, string other)
    {
        Cut(one, other);
        Cut(other, one);
    }

    /// <summary>Disconnects a machine from all others, including ones that are added later, until <see cref="HealAll"/>.</summary>
    public void Isolate(string host) => isolated.Add(host);

    public void Heal(string from, string to)
    {
        cuts.Remove((from, to));
        DeliverPending();
    }

    public void HealAll()
    {
        cuts.Clear();
        isolated.Clear();
        clogs.Clear();
        DeliverPending();
    }

    /// <summary>Blocks the direction from <paramref name="from"/> to <paramref name="to"/> for a while.</summary>
    public void Clog(string from, string to, TimeSpan duration)
    {
        var until = Scheduler.Now + duration;
        if (clogs.TryGetValue((from, to), out var already) && already >= until)
            return;

        clogs[(from, to)] = until;
        Scheduler.After(duration, () =>
        {
            if (clogs.TryGetValue((from, to), out var end) && end <= Scheduler.Now)
                clogs.Remove((from, to));
            DeliverPending();
        });
    }

    /// <summary>Adds delay and limits the bandwidth from <paramref name="from"/> to <paramref name="to"/> for a while.</summary>
    public void Slow(string from, string to, TimeSpan duration, TimeSpan delay, long bytesPerMillisecond) =>
        slowed[(from, to)] = (Scheduler.Now + duration, delay, bytesPerMillisecond);

    /// <summary>Restores the speed of all links.</summary>
    public void ClearSlowness() => slowed.Clear();

    /// <summary>
    /// Blocks the links of some random machines one after another during <paramref name="duration"/>, and unblocks them in another order.
    /// FoundationDB found it the best way to find bugs.
    /// </summary>
    public void Swizzle(TimeSpan duration)
    {
        foreach (var host in machines.Keys)
        {
            if (Random.Next(2) == 0)
                continue;

            var begin = duration * (Random.NextDouble() / 2);
            var end = duration * (0.5 + (Random.NextDouble() / 2));
            Scheduler.After(begin, () => ClogAround(host, end - begin));
        }
    }

    internal bool IsOpen(string from, string to) =>
        !cuts.Contains((from, to)) && !clogs.ContainsKey((from, to)) && (from == to || (!isolated.Contains(from) && !isolated.Contains(to)));

    internal bool IsSlow(string from, string to) => GetSlowness(from, to) is not null;

    internal (TimeSpan Delay, long BytesPerMillisecond)? GetSlowness(string from, string to) =>
        slowed.TryGetValue((from, to), out var slowness) && slowness.Until > Scheduler.Now ? (slowness.Delay, slowness.BytesPerMillisecond) : null;

    internal SimulatedNetwork? MachineOf(string address) => machines.GetValueOrDefault(HostOf(address));

    internal static string HostOf(string address) => HostAndPort.Split(address).Host;

    internal void Add(Pipe pipe) => pipes.Add(pipe);

    internal void Remove(Pipe pipe) => pipes.Remove(pipe);

    internal TimeSpan DrawDelay()
    {
        var delay = Faults.DelayMin + ((Faults.DelayMax - Faults.DelayMin) * Random.NextDouble());
        return Faults.LongDelayChance > 0 && Random.NextDouble() < Faults.LongDelayChance ? delay * (10 + (40 * Random.NextDouble())) : delay;
    }

    private void ClogAround(string host, TimeSpan duration)
    {
        foreach (var other in machines.Keys)
        {
            if (other == host)
                continue;

            Clog(host, other, duration);
            Clog(other, host, duration);
        }
    }

    /// <summary>Delivers what can be delivered now. Call it after opening a link.</summary>
    internal void DeliverPending()
    {
        foreach (var pipe in pipes.ToArray())
            pipe.Deliver();
    }
}
