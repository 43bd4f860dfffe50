using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Recording;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Invariants;
using Lutra.Simulation.Runs.Mistakes;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Runs;

/// <summary>
/// One run: a cluster forms, clients work, and faults occur. Then all faults end, and the remaining core must make progress. After a power
/// cut of the whole core, everything acknowledged must still be there.
/// </summary>
internal sealed class SimulationRun
{
    private static readonly TimeSpan forming = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(100);

    // A busy cluster needs some thousands of events in such a moment. This many mean an endless loop.
    private const int EventsPerGlanceMax = 3_000_000;

    private readonly Scenario scenario;
    private readonly SimulatedCluster cluster;
    private readonly List<TimelineEntry> timeline = [];
    private readonly Supervisor supervisor;
    private readonly FaultInjector faultInjector;
    private readonly InvariantChecker watch;
    private readonly StateSampler samples;
    private readonly LeaseCountdownCheck countdowns;
    private readonly StallCheck stuck;
    private readonly StalledLeaderCheck stuckLeaders;
    private readonly FaultContext context;
    private readonly Workload[] workloads;
    private string? violation;

    private SimulationRun(Scenario scenario, RunRecording? recording)
    {
        this.scenario = scenario;
        var options = new Random(StreamSeed.For(scenario.Seed, "options"));
        var priorities = new Random(StreamSeed.For(scenario.Seed, "priorities"));
        var priorityMax = priorities.Next(4) == 0 ? 1 : 0;
        LutraNodeOptions? drawn = null;
        cluster = new SimulatedCluster(scenario.Seed, scenario.Voters, given =>
        {
            drawn ??= WorkloadCatalogue.Tune(
                Area.Of(scenario.Area).Tune(RandomNodeOptions.Draw(given, options, scenario.Seed)), scenario.Workloads, scenario.Seed);
            var priority = priorities.Next(-priorityMax, priorityMax + 1);
            return drawn with { Label = given.Label, LabelGiven = given.LabelGiven, Address = given.Address, Peers = given.Peers, Join = given.Join, LeaderPriority = priority };
        }, scenario.Standby);
        supervisor = new Supervisor(cluster, scenario, timeline);
        context = new FaultContext(cluster, scenario, supervisor, timeline);
        watch = new InvariantChecker(cluster, supervisor, context.Note) { Elected = context.Budget.Rush };
        samples = new StateSampler(cluster, watch);
        stuck = new StallCheck(cluster, supervisor, watch);
        stuckLeaders = new StalledLeaderCheck(cluster, supervisor);
        faultInjector = new FaultInjector(context);
        var clockRateMax = scenario.Faults.Contains(ClockFault.Title) ? ClockFault.RateMax : 1;
        countdowns = new LeaseCountdownCheck(cluster, watch, clockRateMax);
        foreach (var node in cluster.Nodes)
        {
            node.LeaseRenewed = countdowns.Renewed;
            node.ReadsInSlices = true;
        }

        workloads = [.. scenario.Workloads.Select(name => WorkloadCatalogue.Create(name, ContextOf(name)))];
        recording?.Follow(cluster);

        WorkloadContext ContextOf(string workload) =>
            new(cluster, scenario.Clients, cluster.Scheduler.RandomFor(workload), clockRateMax) { Budget = context.Budget };
    }

    /// <summary>The scenario of a seed, with faults for this long.</summary>
    public static RunReport Run(ulong seed, TimeSpan? faultsFor = null) => Run(RandomScenario.Draw(seed, faultsFor));

    /// <param name="recording">Records the run, which stays the same.</param>
    public static RunReport Run(Scenario scenario, RunRecording? recording = null)
    {
        ArgumentNullException.ThrowIfNull(scenario);
        var marks = MarkSheet.Begin();
        try
        {
            var mistakes = new MistakeRuns(scenario);
            if (mistakes.FindFailure(marks, recording) is { } failed)
                return failed;
            var run = new SimulationRun(scenario, recording);
            run.timeline.AddRange(mistakes.Summaries);
            run.TryRunPhases();
            run.Complete(recording);
            return run.Report(marks);
        }
        finally
        {
            MarkSheet.End();
        }
    }

    // An exception outside of the nodes' processes is a bug in the simulator or a workload. It fails only this seed.
    private void TryRunPhases()
    {
        try
        {
            RunPhases();
        }
        catch (Exception bug)
        {
            violation ??= $"the run itself failed: {bug}";
        }
    }

    private void RunPhases()
    {
        cluster.StartAll();
        if (!Until(() => cluster.Leader?.Loop?.Replica?.Raft.CommittedInTerm == true, forming))
            violation ??= $"liveness: no cluster and no leader within {forming}";
        context.Budget.Limit(context.Area.DrawRequestsPerSecond(cluster.Scheduler.RandomFor("budget")));
        faultInjector.Start();
        foreach (var workload in workloads)
            workload.Start();
        Until(() => false, scenario.FaultsFor);
        foreach (var workload in workloads)
            workload.Stop();
        context.Budget.Lift();
        faultInjector.Heal();
        if (violation is null && !scenario.BeyondBudget)
            new Recovery(context, workloads, watch, Until, found => violation ??= found).Run();
        violation ??= FirstOf(workloads.Select(workload => workload.Verify()));
    }

    /// <summary>
    /// Runs events until the condition holds. Returns false on timeout or after a violation, which it looks for now and then.
    /// </summary>
    private bool Until(Func<bool> condition, TimeSpan atMost)
    {
        var end = cluster.Scheduler.Now + atMost;
        while (violation is null)
        {
            if (condition())
                return true;
            var left = end - cluster.Scheduler.Now;
            if (left <= TimeSpan.Zero)
                return false;
            cluster.Scheduler.RunFor(left < checkInterval ? left : checkInterval, EventsPerGlanceMax);
            watch.CheckAll();
            samples.Check();
            countdowns.Check();
            supervisor.CheckAll();
            violation ??= watch.Violation ?? supervisor.Violation ?? stuck.Check() ?? stuckLeaders.Check() ?? FirstOf(workloads.Select(workload => workload.Violation));
        }

        return false;
    }

    private static string? FirstOf(IEnumerable<string?> found) => found.FirstOrDefault(each => each is not null);

    private void Complete(RunRecording? recording)
    {
        if (recording is null)
            return;
        recording.End = cluster.Scheduler.Now;
        recording.States = [.. cluster.Nodes.Select(NodeSummary.Describe)];
        if (workloads.FirstOrDefault(workload => workload.Unexplained is not null) is { } misfitting)
            (recording.Unexplained, recording.LongestOrder) = (misfitting.Unexplained, misfitting.LongestOrder);
    }

    private RunReport Report(MarkSheet marks)
    {
        var fingerprint = new Fingerprint();
        fingerprint.Add(cluster.Scheduler.EventsRun);
        fingerprint.Add(cluster.Scheduler.EventHash);
        fingerprint.Add((ulong)cluster.Network.DeliveredBytes);
        foreach (var entry in timeline)
            fingerprint.Add(entry.ToString());
        foreach (var node in cluster.Nodes)
        {
            foreach (var path in node.Disk.Paths)
            {
                fingerprint.Add(path);
                fingerprint.Add(node.Disk.ReadAll(path));
            }
        }

        return new RunReport(
            scenario, violation, workloads.Sum(each => each.Done), workloads.Sum(each => each.Unknown), cluster.Scheduler.Now, fingerprint.Value, timeline,
            [.. cluster.Nodes.SelectMany(node => node.LogLines)], marks)
        {
            Histories = workloads.Sum(each => each.Histories),
            Undecided = workloads.Sum(each => each.Undecided),
        };
    }
}
