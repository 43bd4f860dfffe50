using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Lutra.Acceptance.Processes;
using Lutra.Simulation.Runs;

namespace Lutra.Acceptance.Gate;

/// <summary>The logic of <c>./check</c>, with a fake <c>dotnet</c>.</summary>
public sealed partial class CheckScriptTests : IDisposable
{
    private const string Hang = "sleep 600 & echo $! >tmp/child; echo hanging; wait";
    private const string Failure = "echo 'Failed: 1, Passed: 9, Skipped: 0, Total: 10'; exit 1";

    private readonly FakeCheckout checkout = new("check", "build/steps", "build/inputs");

    public CheckScriptTests()
    {
        checkout.Fake("pack", "mkdir -p $1");
        checkout.Fake("build/files");
        checkout.Fake("build/lint");
        checkout.Fake("tests/hosts/run");
        checkout.Fake("tests/models/run");
        checkout.Fake("tests/mutants/run");
        for (var number = 1; number <= 9; number++)
            checkout.Write($"tests/mutants/0{number}.patch", "");
        FakeDotnet();
    }

    public void Dispose() => checkout.Dispose();

    [Fact]
    public async Task The_check_tier_counts_steps_and_tests_and_repeats_what_failed()
    {
        FakeDotnet("~Acceptance.Faults.*MaxParallelThreads", Failure);
        foreach (var calls in (int[])[26, 2])
        {
            var (exitCode, output) = await checkout.RunAsync("./check");
            Assert.Equal(1, exitCode);
            Assert.EndsWith("Failed steps: faults\n103 passed, 2 failed", output, StringComparison.Ordinal);
            Assert.Equal(calls, checkout.Calls.Length);
        }
    }

    [Fact]
    public async Task A_workflow_runs_every_step_of_the_full_tier()
    {
        var steps = (await checkout.RunAsync("./check", "full", "unknown")).Output.Split("tier are: ")[1].Split(' ');
        var workflow = File.ReadAllText(Path.Combine(Repository.Root(), ".github/workflows/full.yml"));
        Assert.Contains(".ci/run full build ${{ matrix.steps }}", workflow, StringComparison.Ordinal);
        var named = workflow.Split("steps:")[1].Split("uses:")[0].Split([' ', '\n']);
        Assert.Equal(["build"], steps.Select(step => step.Split('-')[0]).Except(named));
    }

    [Fact]
    public async Task The_parts_of_the_full_tier_cover_every_test_and_mutant()
    {
        Assert.Equal(0, (await checkout.RunAsync("./check", "full")).ExitCode);
        var calls = checkout.Calls;
        var tests = calls.Where(call => call.StartsWith("dotnet test", StringComparison.Ordinal));
        foreach (var step in tests.GroupBy(call => call.Split('&')[0]))
        {
            var chosen = step.SkipLast(1).SelectMany(PatternsOf).Distinct();
            Assert.Equal(chosen.Order(), PatternsOf(step.Last()).Order());
            Assert.DoesNotContain("&(", step.Last(), StringComparison.Ordinal);
            Assert.DoesNotContain("&FullyQualifiedName~", step.Last(), StringComparison.Ordinal);
        }

        string[] classes = [.. GetType().Assembly.GetTypes().Select(type => $"{type.FullName}.")];
        Assert.All(
            tests.Where(call => call.Contains("tests/Lutra.Acceptance", StringComparison.Ordinal)).SelectMany(PatternsOf),
            pattern => Assert.Contains(classes, name => name.Contains(pattern, StringComparison.Ordinal)));

        var mutants = calls.Where(call => call.EndsWith(".patch", StringComparison.Ordinal)).SelectMany(call => call.Split(' ')[1..]);
        Assert.Equal(Enumerable.Range(1, 9).Select(number => $"0{number}.patch"), mutants.Order());
    }

    [Fact]
    public async Task A_full_run_repeats_only_the_build_and_what_failed_and_reports_the_totals_of_a_whole_run()
    {
        var whole = await checkout.RunAsync("./check", "full");
        Directory.Delete(checkout.PathOf("artifacts/check-progress"), recursive: true);
        FakeDotnet("~.PowerCutTests.)", Failure);
        Assert.Equal(1, (await checkout.RunAsync("./check", "full")).ExitCode);

        FakeDotnet();
        var continued = await checkout.RunAsync("./check", "full");
        Assert.Equal(["build", "faults-power"], StepsOf(continued.Output));
        Assert.Equal((0, whole.Output.Split('\n')[^1]), (continued.ExitCode, continued.Output.Split('\n')[^1]));
    }

    [Fact]
    public async Task An_interrupted_run_stops_its_processes_and_continues_with_the_same_step()
    {
        await InterruptAsync("~Node.Tests.Cluster.)");
        Assert.Equal(["build", "tests-cluster", "tests-simulation"], await InterruptAsync("~Lutra.Simulation.Tests.)"));
    }

    [Theory]
    [InlineData("tests/mutants/01.patch", "LUTRA_STEP_SECONDS=900")]
    [InlineData("New.cs", "LUTRA_STEP_SECONDS=900")]
    [InlineData("tmp/ignored", "LUTRA_KILLS=1")]
    public async Task A_run_starts_again_after_a_change_of_the_source_or_a_setting(string file, string variable)
    {
        checkout.Git("add", "--all");
        await InterruptAsync("~Node.Tests.Cluster.)");
        checkout.Write(file, "changed");
        Assert.Equal(["build", "format", "files", "lint", "tests-cluster"], await InterruptAsync("~Node.Tests.Cluster.)", variable));
    }

    [Fact]
    public async Task Steps_that_were_run_by_name_count_unless_they_may_have_tested_older_binaries()
    {
        await checkout.RunAsync("./check", "tests", "format", "build", "faults", "packages", "simulation");
        Assert.Equal(
            [
                "build", "files", "lint", "tests-engine", "tests-server", "tests-extensions", "tests-manual", "tests-other",
                "acceptance-manual", "acceptance-samples", "acceptance-other", "faults",
            ],
            StepsOf((await checkout.RunAsync("./check")).Output));
    }

    [Theory]
    [InlineData("docs/using/keys.md", "tests-manual acceptance-manual")]
    [InlineData("src/Lutra.Extensions.Hosting/New.cs", "tests-extensions tests-manual acceptance-manual acceptance-samples")]
    [InlineData("src/Lutra.Cli/New.cs", "tests-manual tests-other packages acceptance-manual acceptance-samples acceptance-other faults")]
    public async Task The_check_tier_repeats_only_what_a_change_can_affect(string file, string repeated)
    {
        await checkout.RunAsync("./check");
        checkout.Write(file, "changed");
        Assert.Equal($"build format files lint {repeated}", string.Join(' ', StepsOf((await checkout.RunAsync("./check")).Output)));
    }

    [Fact]
    public async Task Every_test_that_names_a_page_is_in_a_part_for_the_manual()
    {
        await checkout.RunAsync("./check", "tests-manual", "acceptance-manual");
        string[] patterns = [.. checkout.Calls.SelectMany(PatternsOf), ".Gate."];
        var tests = Path.Combine(Repository.Root(), "tests");
        var readers = Directory.EnumerateFiles(tests, "*.cs", SearchOption.AllDirectories)
            .Where(file => PagePath().IsMatch(File.ReadAllText(file)))
            .Select(file => Path.GetRelativePath(tests, file)[..^"cs".Length].Replace(Path.DirectorySeparatorChar, '.')).ToList();
        Assert.NotEmpty(readers);
        Assert.Empty(readers.Where(reader => !patterns.Any(reader.Contains)).ToList());
    }

    [Fact]
    public async Task The_simulation_runs_beside_the_acceptance_tests_and_its_failure_counts()
    {
        const string Script = "[[ $1 == test ]] || { : >tmp/began; exit 1; }; until [[ -e tmp/began ]]; do sleep 0.1; done";
        FakeDotnet("--marks\\|~Acceptance.Faults.*MaxParallelThreads", Script);
        var (exitCode, output) = await checkout.RunAsync("./check");
        Assert.Equal(1, exitCode);
        Assert.Contains("Failed steps: simulation\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_tests_of_the_packages_count_only_with_a_current_site()
    {
        var (_, output) = await checkout.RunAsync("./check", "full", "build", "packages", "acceptance-packages");
        Assert.Contains("because site has not passed", output, StringComparison.Ordinal);

        await checkout.RunAsync("./check", "full", "site");
        (_, output) = await checkout.RunAsync("./check", "full", "acceptance-packages");
        Assert.DoesNotContain("does not count", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_repeats_only_the_expensive_steps_that_it_can_affect()
    {
        string[] expensive = ["packages", "faults-kills", "hosts-docker", "simulation", "models", "mutants-1"];
        (string File, string[] Repeated)[] changes =
        [
            ("tests/Lutra.Acceptance/Jobs/NewTests.cs", []),
            ("tests/Lutra.Acceptance/Links/Proxy.cs", ["faults-kills"]),
            ("tests/models/new.pml", ["models"]),
            ("docs/etcd/containers.md", ["hosts-docker"]),
            ("src/Lutra.Cli/Client/New.cs", ["packages", "faults-kills", "hosts-docker"]),
            ("src/Lutra.Raft/New.cs", ["packages", "faults-kills", "hosts-docker", "simulation", "mutants-1"]),
            ("Directory.Packages.props", expensive),
        ];
        await checkout.RunAsync("./check", "full");
        foreach (var (file, repeated) in changes)
        {
            checkout.Write(file, "changed");
            var steps = StepsOf((await checkout.RunAsync("./check", "full")).Output);
            Assert.Equal(repeated, steps.Intersect(expensive));
            Assert.Contains("tests-other", steps);
        }
    }

    [Theory]
    [InlineData("simulation")]
    [InlineData("mutants-1")]
    [InlineData("tests-cluster")]
    [InlineData("tests-engine")]
    [InlineData("tests-server")]
    [InlineData("tests-extensions")]
    [InlineData("tests-keyspace")]
    public void The_inputs_of_a_step_include_what_their_projects_reference(string step)
    {
        var root = Repository.Root();
        Assert.SkipUnless(Path.Exists(Path.Combine(root, ".git")), "Inputs are tracked only in a git clone.");
        var listed = Tool.Run("env", "-C", root, "bash", "-c", $"source build/inputs; inputs_of {step} | grep -z 'csproj$'").Output;
        var projects = listed.Trim().Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(path => Path.Combine(root, path)).ToList();

        // Of the command line, these steps run only "lutra sim". They only borrow files from the acceptance tests.
        var referenced = projects
            .Where(project => Path.GetFileNameWithoutExtension(project) is not ("Lutra.Cli" or "Lutra.Acceptance"))
            .SelectMany(ReferencesOf).ToList();
        Assert.NotEmpty(referenced);
        Assert.Empty(referenced.Except(projects));

        static IEnumerable<string> ReferencesOf(string project) => XDocument.Load(project).Descendants("ProjectReference")
            .Select(reference => Path.GetFullPath(reference.Attribute("Include")!.Value, Path.GetDirectoryName(project)!));
    }

    [Fact]
    public async Task The_durations_of_tests_are_recorded_and_the_slowest_is_printed_first()
    {
        checkout.Write("tmp/results.trx", """
            <UnitTestResult executionId="1" testName="Quick" computerName="a" duration="00:00:09.5000000" outcome="Passed" />
            <UnitTestResult executionId="2" testName="Slow(key: &quot;a b&quot;)" duration="00:01:02.0000000" outcome="Passed" />
            """);
        FakeDotnet("^test", "mkdir ${*: -1}; cp tmp/results.trx ${*: -1}");
        const string Durations = "   62.0 s  Slow(key: a b)\n    9.5 s  Quick\n";
        Assert.Contains(Durations, (await checkout.RunAsync("./check", "tests-engine")).Output, StringComparison.Ordinal);
        Assert.Equal(Durations, await File.ReadAllTextAsync(checkout.PathOf("artifacts/test-durations/tests-engine")));
    }

    [Fact]
    public async Task The_simulator_goes_through_all_areas_and_goes_on_while_the_search_has_time()
    {
        Assert.Equal(0, (await checkout.RunAsync("./check", "full", "simulation")).ExitCode);
        Assert.Equal(RandomScenario.AreaNames.ToArray(), ValuesOf("--area"));

        FakeDotnet("--start [0-9][0-9][0-9][0-9] ", "exit 1");
        Assert.Equal(1, (await checkout.RunAsync("LUTRA_SEARCH_SECONDS=600", "LUTRA_SEED=0", "./check", "full", "simulation")).ExitCode);
        Assert.Equal(3, ValuesOf("--area").Count(area => area == "tables"));
        Assert.Distinct(ValuesOf("--start"));
    }

    [Fact]
    public async Task The_simulation_fails_if_none_of_its_batches_reaches_a_common_coverage_point()
    {
        FakeDotnet("--marks", "echo $(grep -c 'area operator' <<<$*) Common storage: torn");
        Assert.Equal(0, (await checkout.RunAsync("./check", "full", "simulation")).ExitCode);
        Assert.Equal(
            $"0 Rare raft: unusual\n1 Common storage: torn\n{2 * checkout.Calls.Length} Common raft: usual\n",
            await File.ReadAllTextAsync(checkout.PathOf("artifacts/coverage-points")));

        var (exitCode, output) = await checkout.RunAsync("./check", "simulation");
        Assert.Equal(1, exitCode);
        Assert.Contains("No simulation reached the coverage point storage: torn\n", output, StringComparison.Ordinal);
        Assert.Equal(0, (await checkout.RunAsync("LUTRA_SIM_SEEDS=5", "./check", "simulation")).ExitCode);

        FakeDotnet("--marks", "exit 0");
        Assert.Equal(1, (await checkout.RunAsync("./check", "simulation")).ExitCode);
    }

    [Fact]
    public async Task The_base_seed_is_fixed_in_the_check_tier_and_fresh_and_printed_in_the_full_tier()
    {
        FakeDotnet("^test", "echo \"tested with $LUTRA_SEED.\"");
        Assert.Contains("tested with 0.", (await checkout.RunAsync("./check", "tests", "simulation")).Output, StringComparison.Ordinal);
        Assert.Equal(["1", "101", "151"], ValuesOf("--start").Take(3));
        Assert.Equal(RandomScenario.AreaNames.Except(["all", "operator"]), ValuesOf("--area"));
        Assert.NotEqual(await SearchAsync(), await SearchAsync());

        async Task<int> SearchAsync()
        {
            var (_, output) = await checkout.RunAsync("./check", "full", "tests-other", "simulation");
            var seed = int.Parse(output.Split("LUTRA_SEED=")[1].Split('\n')[0], CultureInfo.InvariantCulture);
            Assert.Contains($"tested with {seed}.", output, StringComparison.Ordinal);
            Assert.Equal($"{seed + 1}", ValuesOf("--start")[0]);
            return seed;
        }
    }

    [Fact]
    public async Task A_step_during_which_the_source_changed_is_repeated()
    {
        checkout.Fake("build/files", "echo >New.cs");
        await InterruptAsync("~Node.Tests.Cluster.)");
        File.Delete(checkout.PathOf("New.cs"));
        Assert.Equal(["build", "files", "lint", "tests-cluster"], await InterruptAsync("~Node.Tests.Cluster.)"));
    }

    [Fact]
    public async Task The_packages_of_the_full_tier_survive_the_check_tier_and_are_made_again_if_deleted()
    {
        await InterruptAsync("~.Etcd.Differential.)");
        checkout.Write("artifacts/full/package", "");
        await checkout.RunAsync("./check", "packages");
        Assert.True(File.Exists(checkout.PathOf("artifacts/full/package")));
        Assert.Equal(["build", "acceptance-differential"], await InterruptAsync("~.Etcd.Differential.)"));

        Directory.Delete(checkout.PathOf("artifacts/full"), recursive: true);
        Assert.Equal(["build", "packages", "site", "acceptance-differential"], await InterruptAsync("~.Etcd.Differential.)"));
    }

    [Fact]
    public async Task A_step_that_overruns_is_stopped_with_its_processes_and_the_next_one_runs()
    {
        FakeDotnet("format", Hang);
        var (exitCode, output) = await checkout.RunAsync("LUTRA_STEP_SECONDS=10", "./check", "format", "files");
        Assert.Equal(1, exitCode);
        Assert.Contains("== format FAILED: stopped at the limit of 10 s", output, StringComparison.Ordinal);
        Assert.EndsWith("\n1 passed, 1 failed", output, StringComparison.Ordinal);
        await ChildEndedAsync();
    }

    [Fact]
    public async Task Nothing_runs_after_a_failed_build()
    {
        FakeDotnet("build", "exit 1");
        var (_, output) = await checkout.RunAsync("./check");
        Assert.Equal(["build"], StepsOf(output));
        Assert.EndsWith("\n0 passed, 1 failed", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("full faults-power", "Failed: 0, Passed: 0, Skipped: 1, Total: 1", 0)]
    [InlineData("full faults-power", "No test matches the given testcase filter", 1)]
    [InlineData("faults", "Failed: 0, Passed: 0, Skipped: 1, Total: 1", 1)]
    [InlineData("full fault", "", 2)]
    public async Task Only_a_part_may_pass_with_all_its_tests_skipped_and_no_step_without_tests(string arguments, string summary, int code)
    {
        FakeDotnet("test", $"echo '{summary}'; exit 0");
        Assert.Equal(code, (await checkout.RunAsync(["./check", .. arguments.Split(' ')])).ExitCode);
    }

    [Fact]
    public async Task The_name_of_a_step_selects_all_its_parts()
    {
        var (_, output) = await checkout.RunAsync("./check", "full", "mutants", "files");
        Assert.Equal(["mutants-1", "mutants-2", "mutants-3", "mutants-4", "files"], StepsOf(output));
    }

    /// <summary>The steps that were started.</summary>
    private static string[] StepsOf(string output) => [.. StepStart().Matches(output).Select(line => line.Groups[1].Value)];

    private static IEnumerable<string> PatternsOf(string call) =>
        NamePattern().Matches(call[call.IndexOf('&', StringComparison.Ordinal)..]).Select(pattern => pattern.Groups[1].Value);

    /// <summary>The value of the option in each call of the last run that has it.</summary>
    private string[] ValuesOf(string option) =>
        [.. checkout.Calls.SelectMany(call => call.Split(' ').SkipWhile(word => word != option).Skip(1).Take(1))];

    /// <summary>Every call succeeds with ten tests, except that those whose arguments match the expression run the script.</summary>
    private void FakeDotnet(string expression = "^$", string script = ":") => checkout.Fake("bin/dotnet", $"""
        if grep -q -e '{expression}' <<<"$*"; then {script}; fi
        [[ $1 != test ]] || echo 'Passed!  - Failed:     0, Passed:    10, Skipped:     0, Total:    10'
        [[ $* != *--marks* ]] || printf '      %s\n' '2 Common    raft: usual' '0 Rare      raft: unusual'
        [[ $* != *--fingerprints* ]] || echo '1 0123456789abcdef'
        """);

    /// <summary>Runs the full tier and ends it with SIGTERM during the call of <c>dotnet</c> that matches the expression.</summary>
    /// <returns>The steps that were started.</returns>
    private async Task<string[]> InterruptAsync(string expression, params string[] variables)
    {
        FakeDotnet(expression, Hang);
        var run = checkout.Start([.. variables, "./check", "full"]);
        await run.UntilOutputAsync("hanging");
        run.Terminate();
        await run.ExitedAsync(TimeSpan.FromMinutes(3));
        await ChildEndedAsync();
        return StepsOf(run.Output);
    }

    private Task ChildEndedAsync()
    {
        var child = File.ReadAllText(checkout.PathOf("tmp/child")).Trim();

        // A process that has ended, but was not reaped yet, has no executable.
        return Poll.UntilAsync(() => Tool.Run("readlink", $"/proc/{child}/exe").ExitCode != 0);
    }

    [GeneratedRegex(@"^== (\S+)$", RegexOptions.Multiline)]
    private static partial Regex StepStart();

    [GeneratedRegex(@"""docs[/""]|\.md""")]
    private static partial Regex PagePath();

    [GeneratedRegex("FullyQualifiedName!?~([^|&) ]+)")]
    private static partial Regex NamePattern();
}
