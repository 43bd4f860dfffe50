using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.InteropServices;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Client.Login;
using static Lutra.Cli.Commands.Bench.BenchNumbers;

namespace Lutra.Cli.Commands.Bench.Kubernetes;

internal sealed class KubernetesCommand : ClientCommand
{
    private const int PrefixLengthMax = 200;

    private readonly Option<int> nodes = new("--nodes") { Description = "The number of Kubernetes nodes. Required", HelpName = "NUMBER", Required = true };
    private readonly Option<string> profile = new("--profile")
    {
        Description = "idle: heartbeats and node status; busy: pods are also replaced, with events",
        HelpName = "idle|busy",
        DefaultValueFactory = _ => "idle",
    };

    private readonly Option<int?> pods = Optional("--pods", "The number of pods [default: 150000 for 5000 nodes, 900000 for 100000]");
    private readonly Option<int?> apiServers = Optional("--api-servers", "The number of API servers [default: 3 up to 5000 nodes, 6 for 100000]");
    private readonly DurationOption round = new(
        "--round", "The time between compactions and between cache checks. Counts and the life of events are scaled with it [default: 5m]");

    private readonly DurationOption seconds = new("--seconds", "The measured time; 0 only fills the store [default: 3.2 rounds]");
    private readonly Option<string> prefix = new("--prefix") { Description = "The prefix of all keys", DefaultValueFactory = _ => new KubernetesPlan(1).Prefix };
    private readonly Option<bool?> compact = new("--compact")
    {
        Description = "Whether to compact the whole store. Without this option it compacts, but refuses a store with keys outside bench/ and the prefix",
        HelpName = "true|false",
    };

    private readonly Option<bool> cacheCheck = new("--cache-check") { Description = "Each API server lists all objects in every round", DefaultValueFactory = _ => true };
    private readonly Option<bool> relist = new("--relist") { Description = "Halfway, one API server lists all objects as at a restart", DefaultValueFactory = _ => true };

    public KubernetesCommand()
        : base("kubernetes", "Sends the traffic of a Kubernetes cluster on schedule, checks every watch event, and says whether Kubernetes' objectives were met")
    {
        profile.AcceptOnlyFromAmong("idle", "busy");
        HasNoTransport();
        foreach (var option in (Option[])[nodes, profile, pods, apiServers, round, seconds, prefix, compact, cacheCheck, relist])
            Add(option);

        // The parser would accept the workload and the options of "bench" here.
        Validators.Add(result =>
        {
            if (result.Parent is CommandResult bench && bench.Children.Any(child => child is OptionResult { Implicit: false } or ArgumentResult { Tokens.Count: > 0 }))
                result.AddError("kubernetes must follow bench directly, and its options come after it.");
        });
    }

    /// <summary>
    /// Each call in progress holds pooled buffers, and the runtime's pool keeps only 32 per core. Beyond that the generator would spend most
    /// of its time on garbage, just when the store falls behind. The setting is read once, when the pool is first used.
    /// </summary>
    public static void PrepareProcess(ReadOnlySpan<string> args)
    {
        if (args.IndexOf("bench") is >= 0 and var at && args[(at + 1)..] is ["kubernetes", ..])
            Environment.SetEnvironmentVariable("DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_MAXARRAYSPERPARTITION", "2048");
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var plan = PlanOf(parsed);
        var tls = TlsOf(parsed);
        Uri[] servers = [.. EndpointsOf(parsed).Select(server => Endpoints.Parse(server, tls is null ? "http" : "https"))];
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var access = new StoreAccess(servers, tls, LoginSession.Of(UserOf(parsed)), TimeoutOf(parsed));
        using var run = new KubernetesRun(plan, client, access, interrupted.Token);
        var fill = await run.FillAsync((total, work) => TransferProgress.ShowAsync("fill", total, work, ErrorOutput.Hint));
        ErrorOutput.Hint(KubernetesReport.Line(fill));

        // The first Ctrl+C ends the run with a report, the second one at once.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
        {
            signal.Cancel = !interrupted.IsCancellationRequested;
            _ = interrupted.CancelAsync();
        });
        var result = plan.Length == TimeSpan.Zero ? null : await run.MeasureAsync(interval => ErrorOutput.Hint(KubernetesReport.Line(interval)));
        if (writer.IsJson)
            ResultWriter.Json(KubernetesReport.Json(plan, fill, result));
        else if (result is not null)
            KubernetesReport.Write(writer, result);
        return result is { IsMet: false } ? ExitCode.Error : ExitCode.Ok;
    }

    private static Option<int?> Optional(string name, string help) => new(name) { Description = help, HelpName = "NUMBER" };

    private KubernetesPlan PlanOf(ParseResult parsed)
    {
        var usual = new KubernetesPlan(InRange(parsed, nodes, 1, 1_000_000));
        var oneRound = round.Bounded(parsed, 1, 1) ?? usual.Round;
        var plan = usual with
        {
            Prefix = PrefixOf(parsed),
            IsBusy = parsed.GetValue(profile) == "busy",
            Pods = InRange(parsed, pods, 1, 50_000_000) ?? usual.Pods,
            ApiServers = InRange(parsed, apiServers, 1, 20) ?? usual.ApiServers,
            Round = oneRound,
            Length = seconds.Bounded(parsed, 0, 7) ?? TimeSpan.FromSeconds(Math.Ceiling(oneRound.TotalSeconds * 16 / 5)),
            Compacts = parsed.GetValue(compact),
            ChecksCaches = parsed.GetValue(cacheCheck),
            Relists = parsed.GetValue(relist),
        };

        // A pod's replacement must end long before its next one is due.
        var podsMin = (int)Math.Ceiling(plan.PodsReplacedPerSecond * Math.Max(60, 20 * plan.PodStep.TotalSeconds));
        return plan.IsBusy && plan.Pods < podsMin
            ? throw new LutraException(LutraError.InvalidArgument, $"--pods is {plan.Pods}, but the busy profile of {Plural.Of(plan.Nodes, "node")} needs at least {podsMin}.")
            : plan;
    }

    private string PrefixOf(ParseResult parsed)
    {
        var text = parsed.GetRequiredValue(prefix);
        if (text.Length is < 2 or > PrefixLengthMax || !text.EndsWith('/'))
            throw new LutraException(LutraError.InvalidArgument, $"--prefix must have from 2 to {PrefixLengthMax} characters and end with a slash, such as: --prefix bench/large/");
        return text.StartsWith("/registry/", StringComparison.Ordinal)
            ? throw new LutraException(LutraError.InvalidArgument, "--prefix must not be below /registry/, where Kubernetes keeps its objects.")
            : text;
    }
}
