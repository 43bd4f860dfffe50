using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using Lutra.Cli.Input;
using Lutra.Simulation.Runs;

namespace Lutra.Cli.Commands.Sim;

internal sealed class SimOptions
{
    private readonly Option<int> seeds = new("--seeds") { Description = "The number of seeds", DefaultValueFactory = _ => 20 };
    private readonly Option<long?> seed = new("--seed") { Description = "Run only this seed, which repeats a run exactly" };
    private readonly Option<long> start = new("--start") { Description = "The first seed", DefaultValueFactory = _ => 1 };
    private readonly Option<int> jobs = new("--jobs") { Description = "The number of seeds that run in parallel", DefaultValueFactory = _ => 1 };
    private readonly DurationOption seconds = new("--seconds", "How long faults occur, in virtual time [default: random, 10s to 60s]")
    {
        // A bare number may have a fraction here.
        CustomParser = result =>
            decimal.TryParse(result.Tokens[^1].Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && number is > 0 and < 1_000_000
                ? TimeSpan.FromSeconds((double)number)
                : DurationOption.Parse("--seconds", result),
    };

    private readonly Option<string> area = new("--area") { Description = $"Test one part of the product. {NamesOf(RandomScenario.AreaNames)}", DefaultValueFactory = _ => "all" };
    private readonly Option<bool> failFast = new("--fail-fast") { Description = "Start no new run after the first failure" };
    private readonly Option<int?> voters = new("--voters") { Description = "The number of voters, from 1 to 7 [default: random]" };
    private readonly Option<int?> clients = new("--clients") { Description = "The number of clients for each workload, from 1 to 16 [default: random]" };
    private readonly Option<string?> faults = new("--faults") { Description = $"Only these faults, separated by commas, or none [default: random]. {NamesOf(RandomScenario.FaultNames)}" };
    private readonly Option<string?> workloads = new("--workloads") { Description = $"Only these workloads [default: random]. {NamesOf(RandomScenario.WorkloadNames)}" };
    private readonly Option<string?> core = new("--core") { Description = "The nodes that run after the faults end: majority or all [default: random]" };
    private readonly Option<string?> damage = new("--damage") { Description = "Disk damage within or beyond what the cluster tolerates: within, beyond [default: random]" };

    private readonly Option<bool> trace = new("--trace") { Description = "With --seed: print the faults and the nodes' log" };
    private readonly Option<bool> fingerprints = new("--fingerprints") { Description = "Print a hash of each run. The same code gives the same hashes on every machine" };
    private readonly Option<int> minimise = new("--minimise") { Description = "The number of runs for minimising the first failure; 0: none", DefaultValueFactory = _ => 200 };
    private readonly Option<string> report = new("--report") { Description = $"The directory for reports of failed seeds, at most {SimReports.Max}; none: write no reports", DefaultValueFactory = _ => "sim-reports" };
    private readonly Option<bool> marks = new("--marks") { Description = "Print how many runs reached each coverage point" };

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { seeds, seed, start, jobs, seconds, area, failFast, voters, clients, faults, workloads, core, damage, trace, marks, fingerprints, minimise, report })
            command.Options.Add(option);
    }

    /// <summary>Returns an error message, or null if the options are valid.</summary>
    public string? Read(ParseResult parsed, out SimPlan plan)
    {
        var one = parsed.GetValue(seed);
        plan = new SimPlan(
            (ulong)(one ?? parsed.GetValue(start)), one is null ? parsed.GetValue(seeds) : 1, parsed.GetValue(jobs),
            parsed.GetValue(seconds))
        {
            Area = parsed.GetValue(area)!,
            StopsAtFailure = parsed.GetValue(failFast),
            Voters = parsed.GetValue(voters),
            Clients = parsed.GetValue(clients),
            Faults = Split(parsed.GetValue(faults)),
            Workloads = Split(parsed.GetValue(workloads)),
            BareMajority = parsed.GetValue(core) is { } left ? left == "majority" : null,
            IsTraced = parsed.GetValue(trace),
            WithMarks = parsed.GetValue(marks),
            MinimiseRuns = parsed.GetValue(minimise),
            ReportFolder = parsed.GetValue(report) is { } folder && folder != "none" ? folder : null,
            WithFingerprints = parsed.GetValue(fingerprints),
            BeyondBudget = parsed.GetValue(damage) is { } extent ? extent == "beyond" : null,
        };
        if (plan.Count < 1 || (one ?? parsed.GetValue(start)) < 0 || plan.Jobs is < 1 or > 64 || plan.FaultsFor <= TimeSpan.Zero)
            return "--seeds and --seconds must be above 0, seeds at least 0, and --jobs from 1 to 64.";
        if (plan.MinimiseRuns < 0)
            return "--minimise must be at least 0.";
        if (plan.IsTraced && one is null)
            return "--trace needs --seed.";
        if (plan.Voters is < 1 or > 7 || plan.Clients is < 1 or > 16)
            return "--voters must be from 1 to 7, and --clients from 1 to 16.";
        if (!RandomScenario.AreaNames.Contains(plan.Area))
            return $"There is no area \"{plan.Area}\". {NamesOf(RandomScenario.AreaNames)}";
        if (parsed.GetValue(core) is not (null or "majority" or "all"))
            return "--core must be majority or all.";
        if (parsed.GetValue(damage) is not (null or "within" or "beyond"))
            return "--damage must be within or beyond.";
        if (plan.Faults is { } named && named.Except(RandomScenario.FaultNames).FirstOrDefault() is { } fault)
            return $"There is no fault \"{fault}\". {NamesOf(RandomScenario.FaultNames)}";
        if (plan.Workloads is { } chosen && (chosen.IsEmpty || chosen.Except(RandomScenario.WorkloadNames).Any()))
            return $"--workloads takes names of workloads. {NamesOf(RandomScenario.WorkloadNames)}";
        return null;
    }

    private static ImmutableArray<string>? Split(string? names) => names switch
    {
        null => null,
        "none" => [],
        _ => [.. names.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)],
    };

    private static string NamesOf(ImmutableArray<string> names) => $"Known: {string.Join(", ", names)}.";
}
