using System.CommandLine;
using System.Diagnostics;
using Lutra.Cli.Output;
using Lutra.Simulation.Coverage;
using Lutra.Simulation.Runs;
using Spectre.Console;

namespace Lutra.Cli.Commands.Sim;

/// <summary><c>lutra sim</c>: runs simulated clusters with faults, one per seed, and reports the seeds that fail.</summary>
internal static class SimCommand
{
    public static Command Create()
    {
        var options = new SimOptions();
        var command = new Command("sim", "Tests simulated clusters with crashes, power cuts and faulty disks and networks");
        options.AddTo(command);
        command.SetAction((parsed, cancellationToken) =>
        {
            if (options.Read(parsed, out var plan) is { } wrong)
            {
                ErrorOutput.Write(wrong);
                return Task.FromResult((int)ExitCode.Usage);
            }

            return Task.FromResult((int)Run(plan, cancellationToken));
        });
        return command;
    }

    private static ExitCode Run(SimPlan plan, CancellationToken cancellationToken)
    {
        CoverageCatalogue.TurnOn();
        var started = Stopwatch.GetTimestamp();
        var summary = new SimSummary();
        if (Console.IsOutputRedirected)
        {
            RunAll(plan, summary, () => { }, cancellationToken);
        }
        else
        {
            ResultWriter.Styled.Progress()
                .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn())
                .Start(progress =>
            {
                var task = progress.AddTask(Plural.Of(plan.Count, "seed"), maxValue: plan.Count);
                RunAll(plan, summary, () => task.Increment(1), cancellationToken);
            });
        }

        var smallest = plan.MinimiseRuns > 0 ? Minimise(summary, plan.MinimiseRuns, cancellationToken) : null;
        if (plan.ReportFolder is { } folder && !cancellationToken.IsCancellationRequested)
        {
            foreach (var (failed, at) in summary.Failed.Take(SimReports.Max).Select((failed, at) => (failed, at)))
                SimReports.Write(folder, failed.Scenario, at == 0 && smallest is not null ? smallest : failed.Scenario);
        }

        if (plan.WithFingerprints)
            summary.WriteFingerprints();
        summary.Write(Stopwatch.GetElapsedTime(started), plan.WithMarks);
        return summary.IsClean ? ExitCode.Ok : ExitCode.Error;
    }

    // Minimises only the first failure. Returns null if there was none.
    private static Scenario? Minimise(SimSummary summary, int runsMax, CancellationToken cancellationToken)
    {
        if (summary.Failed.Count == 0 || cancellationToken.IsCancellationRequested)
            return null;
        var failed = summary.Failed[0];
        var minimiser = new Minimiser(scenario => cancellationToken.IsCancellationRequested ? null : SimulationRun.Run(scenario).Violation, runsMax);
        var smaller = minimiser.Minimise(failed.Scenario, failed.Violation!);
        if (smaller != failed.Scenario)
            ErrorOutput.Hint($"seed {failed.Scenario.Seed} also fails in a smaller scenario: {smaller.ReproLine}");
        return smaller;
    }

    // Both are sorted by time. Actions come before what a node logs about them.
    private static void WriteTrace(RunReport report)
    {
        foreach (var entry in report.Timeline.Concat(report.LogLines).OrderBy(entry => entry.At))
            Console.Out.WriteLine(entry);
    }

    private static void RunAll(SimPlan plan, SimSummary summary, Action ended, CancellationToken cancellationToken)
    {
        var next = -1;
        var failed = false;
        void RunSome()
        {
            for (var at = Interlocked.Increment(ref next); at < plan.Count && !cancellationToken.IsCancellationRequested && !(plan.StopsAtFailure && Volatile.Read(ref failed)); at = Interlocked.Increment(ref next))
            {
                var report = SimulationRun.Run(plan.ScenarioOf(plan.First + (ulong)at));
                lock (summary)
                {
                    if (plan.IsTraced)
                        WriteTrace(report);
                    summary.Add(report);
                    failed |= report.Violation is not null;
                    ended();
                }
            }
        }

        // Each run belongs to one thread. The threads share only the counter.
        var threads = Enumerable.Range(0, Math.Min(plan.Jobs, plan.Count)).Select(_ => new Thread(RunSome)).ToArray();
        foreach (var thread in threads)
            thread.Start();
        foreach (var thread in threads)
            thread.Join();
    }
}
