using Lutra.Abstractions;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Network;
using Lutra.Simulation.Recording;

namespace Lutra.Simulation.Cluster;

/// <summary>
/// One whole node in the simulator: the production code of loop, log, tables, keyspace and peer frames on a simulated disk, network and
/// clock. The disk outlives the process; <see cref="Start"/> starts a new process on it.
/// </summary>
internal sealed class SimulatedNode : IDisposable
{
    private readonly SimulatedScheduler scheduler;
    private readonly NetworkFabric fabric;
    private readonly string name;
    private readonly List<TimelineEntry> told = [];
    private LutraNodeOptions options;
    private SimulatedProcess? process;
    private SimulatedNetwork? network;
    private NodeLoop? loop;
    private SimulatedRequests? requests;
    private ulong starts;
    private NodeId? identity;
    private RepairException? repair;
    private bool isStartingOver;

    /// <param name="name">Names the random streams of a machine that shares its label with another; null: the label.</param>
    internal SimulatedNode(SimulatedScheduler scheduler, NetworkFabric fabric, LutraNodeOptions options, string? name = null)
    {
        this.name = name ?? options.Label;
        this.scheduler = scheduler;
        this.fabric = fabric;
        this.options = options;
        Disk = new SimulatedDisk(scheduler, this.name);
    }

    public string Label => options.Label;

    /// <summary>The host name of the machine.</summary>
    public string Host => HostAndPort.Split(ListenAddress ?? options.EffectivePeerAddress).Host;

    /// <summary>Where the node runs, if not at the address that it advertises.</summary>
    internal string? ListenAddress { get; set; }

    public SimulatedDisk Disk { get; private set; }

    public bool IsUp => process is { IsAlive: true };

    public bool IsPaused => process is { IsAlive: true, IsPaused: true };

    /// <summary>The current or last process; null before the first start.</summary>
    public SimulatedProcess? Process => process;

    public LutraNodeOptions Options => options;

    /// <summary>Why the node stopped by itself; null if it did not.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Records what happens to the node; null: nothing is recorded.</summary>
    internal RunRecording? Recording { get; set; }

    /// <summary>Called after each event of the node's processes.</summary>
    internal Action? AfterEvent { get; set; }

    /// <summary>Called before a client hears that its write was applied.</summary>
    internal Action<ProposalId>? Acknowledged { get; set; }

    /// <summary>Called before a client hears that its write has failed and changed nothing.</summary>
    internal Action<ProposalId>? Refused { get; set; }

    /// <summary>Called when a linearizable read arrives. The result is called with the applied index at which the read is served.</summary>
    internal Func<Action<LogIndex>>? ReadBegins { get; set; }

    /// <summary>Called with a lease and the time of the request, before a client hears that the lease was renewed.</summary>
    internal Action<long, TimeSpan>? LeaseRenewed { get; set; }

    /// <summary>Whether the keys of responses are read as a <see cref="SlicedResult"/>, which takes time, or at once.</summary>
    internal bool ReadsInSlices { get; set; }

    /// <summary>Called when the machine got a new disk, or its node a new identity.</summary>
    internal Action? DiskReplaced { get; set; }

    /// <summary>Called when the node gives up its data to get that of another member.</summary>
    internal Action<RepairException>? Repairs { get; set; }

    /// <summary>Called when the node stopped by itself.</summary>
    internal Action<Exception>? Stopped { get; set; }

    /// <summary>The log lines of the node since its first start.</summary>
    public IReadOnlyList<TimelineEntry> LogLines => told;

    internal NodeLoop? Loop => IsUp ? loop : null;

    /// <summary>That of the current or last process; null without the option.</summary>
    internal SimulatedBackup? Backup { get; private set; }

    /// <summary>Accepts requests while the node runs.</summary>
    internal SimulatedRequests Requests => requests ?? throw new InvalidOperationException($"Node {Label} was never started.");

    public void Start()
    {
        (Failure, loop) = (null, null);
        process = scheduler.StartProcess($"node {Label}", Fail);
        process.AfterEvent = () => AfterEvent?.Invoke();
        var mine = process;
        network = fabric.Start(Host, process);
        var clock = new NodeClock(process.Time);
        var random = scheduler.RandomFor($"node {name}, start {++starts}");
        var context = new NodeContext(Disk.Mount(process), network, process, clock, random, reason =>
        {
            mine.Kill();
            Fail(reason);
        }, happened => told.Add(new TimelineEntry(scheduler.Now, Label, happened.Message)))
        {
            Repair = repair,
            Backup = BackupSettings.Of(options.Backup, (options.Backup?.Destination as SimulatedDestination)?.KeyOf(options.Backup!)?.Id),
        };
        repair = null;
        try
        {
            var origin = (ulong)random.NextInt64();
            loop = new NodeLoop(context, options, origin);
            if (identity is { } previous && previous != loop.Formation.Identity.Node)
                ForgetIdentity();
            identity = loop.Formation.Identity.Node;
            if (!process.IsAlive)
                return;
            requests = new SimulatedRequests(this, scheduler, loop, clock, origin, Recording is null ? null : Record);
        }
        catch (Exception reason) when (reason is IOException or LutraException or SimulatedCrashException)
        {
            process.Kill();
            Fail(reason);
            return;
        }

        network.Listen(ListenAddress ?? options.EffectivePeerAddress, () => loop.Peers.Accept());
        loop.Start();
        ScheduleTick(process, loop);
        MeasurePauses(process, loop);
        Backup = options.Backup is null ? null : new SimulatedBackup(process, loop, context, options, scheduler.RandomFor($"backup of {Label}, start {starts}"));
        Recording?.Check(this, scheduler.Now);
    }

    /// <summary>Kills the process. What it wrote stays.</summary>
    public void Kill()
    {
        isStartingOver = false;
        process?.Kill();
        network?.Kill();
        Disk.Kill();
        Recording?.Check(this, scheduler.Now);
    }

    /// <summary>Cuts the power of the machine. What was not synced is lost or torn.</summary>
    public void PowerCut()
    {
        process?.Kill();
        network?.CutPower();
        Disk.PowerCut(scheduler.RandomFor($"power cut {starts} of {Label}"));
        Recording?.Check(this, scheduler.Now);
    }

    /// <summary>Pauses the process; see <see cref="SimulatedProcess.Pause"/>.</summary>
    public void Pause()
    {
        process?.Pause();
        Recording?.Check(this, scheduler.Now);
    }

    public void Resume()
    {
        process?.Resume();
        fabric.DeliverPending();
        Recording?.Check(this, scheduler.Now);
    }

    /// <summary>Breaks every connection of the node. It can reconnect at once.</summary>
    public void BreakConnections() => network?.BreakConnections();

    /// <summary>Replaces the disk by an empty one. Only while the node is down.</summary>
    public void Wipe()
    {
        if (IsUp)
            throw new InvalidOperationException("A disk can be swapped only while the node is down.");
        Disk = new SimulatedDisk(scheduler, $"{name}, after start {starts}");
        ForgetIdentity();
    }

    /// <summary>Gives the machine a new address, as DHCP may do. Only while the node is down.</summary>
    public void MoveTo(string address)
    {
        if (IsUp)
            throw new InvalidOperationException("An address can be changed only while the node is down.");
        options = options with { Address = address, PeerAddress = null };
    }

    /// <summary>Sets the list of peers for the next start. Only while the node is down.</summary>
    public void ListPeers(IReadOnlyList<string> peers)
    {
        if (IsUp)
            throw new InvalidOperationException("A list of peers can be changed only while the node is down.");
        options = options with { Peers = peers };
    }

    /// <summary>Lets the node ask a cluster at one of these addresses to join. Only while it is down.</summary>
    internal void JoinThrough(IReadOnlyList<string> peers, bool asks)
    {
        ListPeers(peers);
        options = options with { Join = asks };
    }

    /// <summary>Changes the options for the next start.</summary>
    internal void Configure(Func<LutraNodeOptions, LutraNodeOptions> change) => options = change(options);

    /// <summary>
    /// The oldest revision that a reader gets now; null without a replica. The tables have a received state before the applier knows of it.
    /// </summary>
    internal long? ReadFloor()
    {
        if (Loop?.Replica?.Keyspace is not { } keyspace)
            return null;
        var floor = keyspace.CompactRevision;
        Disk.Faults.Inspect(() =>
        {
            using var view = keyspace.Pin();
            floor = view.CompactRevision;
        });
        return floor.Value;
    }

    /// <summary>Ends the run. It does not shut nodes down in order; the node's loop can do that.</summary>
    public void Dispose() => Kill();

    private void ForgetIdentity()
    {
        identity = null;
        fabric.Shuffler?.Forget(Host);
        DiskReplaced?.Invoke();
    }

    private void ScheduleTick(SimulatedProcess of, NodeLoop ticked) => of.After(TimeSpan.FromMilliseconds(options.HeartbeatIntervalMillis), () =>
    {
        ticked.Tick();
        ScheduleTick(of, ticked);
    });

    private static void MeasurePauses(SimulatedProcess of, NodeLoop at) => of.After(TimeSpan.FromMilliseconds(at.Pauses.Schedule()), () =>
    {
        at.Pauses.Fired();
        MeasurePauses(of, at);
    });

    private void StartOver(Exception reason)
    {
        told.Add(new TimelineEntry(scheduler.Now, Label, reason.Message));
        network?.Kill();
        Disk.Kill();
        isStartingOver = true;
        scheduler.After(TimeSpan.Zero, () =>
        {
            if (isStartingOver && !IsUp)
                Start();
        });
    }

    private Action<Response> Record(string client, string what)
    {
        var request = new RecordedRequest(client, Label, what, scheduler.Now);
        Recording!.Add(request);
        return response => request.End(
            scheduler.Now, response.IsDone ? RequestOutcome.Done : response.IsUnknown ? RequestOutcome.Unknown : RequestOutcome.Refused,
            response.Message ?? OperationText.Of(response.Result));
    }

    private void Fail(Exception reason)
    {
        if (Failure is not null)
            return;
        reason = loop?.RepairFor(reason) ?? reason;
        if (reason is YieldedException or RepairException)
        {
            repair = reason as RepairException;
            if (repair is not null)
                Repairs?.Invoke(repair);
            StartOver(reason);
            return;
        }

        Failure = reason;
        told.Add(new TimelineEntry(scheduler.Now, Label, $"stopped: {reason.Message}"));
        network?.Kill();
        Disk.Kill();
        Recording?.Check(this, scheduler.Now);
        Stopped?.Invoke(reason);
    }
}
