using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Bench.Workloads;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Client.Retry;
using Lutra.Protocol.Etcd;
using Spectre.Console;
using static Lutra.Cli.Commands.Bench.BenchNumbers;

namespace Lutra.Cli.Commands.Bench;

/// <summary>A load generator that speaks etcd's v3 API, so it can measure Lutra and etcd alike.</summary>
internal sealed class BenchCommand : ClientCommand
{
    private static readonly (string Name, string Help, Func<BenchPlan, BenchWorkload> Make)[] Workloads =
    [
        ("put", "puts random keys", plan => new PutLoad(plan)),
        ("range", "reads random keys", plan => new RangeLoad(plan)),
        ("list", "reads 500 consecutive keys", plan => new ListLoad(plan)),
        ("cas", "compares and swaps", plan => new CompareAndSwapLoad(plan)),
        ("mixed", "four reads for each put", plan => new MixedLoad(plan)),
        ("watch", "measures the time from a put to its events", plan => new WatchLoad(plan)),
        ("lease", "creates and revokes leases", plan => new LeaseLoad(plan)),
    ];

    private readonly Argument<string> workload = new("workload")
    {
        Description = string.Join("; ", Workloads.Select(each => $"{each.Name}: {each.Help}")),
        HelpName = string.Join('|', Workloads.Select(each => each.Name)),
    };

    private readonly Option<int> connections = Number("--connections", "Connections, shared by the workers", 8);
    private readonly Option<int> workers = Number("--workers", "Concurrent requests", 64);
    private readonly Option<int> keys = Number("--keys", "The number of keys. The workloads range, list and mixed write them first", 100_000);
    private readonly Option<int> versions = Number("--versions", "How often each key is written first, which creates history", 1);
    private readonly Option<int> valueBytes = Number("--value-size", "The size of a value in bytes", 256);
    private readonly Option<int> watchers = Number("--watchers", "The number of watches in the watch workload", 100);
    private readonly DurationOption warmup = new("--warm-up", "The length of the warm-up [default: 3s]");
    private readonly DurationOption seconds = new("--seconds", "The measured time [default: 10s]");

    public BenchCommand()
        : base("bench", "Measures the throughput and latency of a Lutra or etcd cluster. Writes keys below bench/ and does not delete them")
    {
        workload.AcceptOnlyFromAmong([.. Workloads.Select(each => each.Name)]);
        HasNoTransport();
        Add(workload);
        foreach (var option in (Option[])[connections, workers, keys, versions, valueBytes, watchers, warmup, seconds])
            Add(option);
        Add(new KubernetesCommand());
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var plan = new BenchPlan(
            InRange(parsed, connections, 1, 1000), InRange(parsed, workers, 1, 10_000), InRange(parsed, keys, 1, 100_000_000),
            InRange(parsed, versions, 1, 1_000_000), InRange(parsed, valueBytes, 8, 1024 * 1024), InRange(parsed, watchers, 1, 100_000),
            warmup.Bounded(parsed, 0, 1) ?? TimeSpan.FromSeconds(3), seconds.Bounded(parsed, 1, 1) ?? TimeSpan.FromSeconds(10));
        var (name, _, make) = Workloads.First(each => each.Name == parsed.GetRequiredValue(workload));
        var tls = TlsOf(parsed);
        var servers = EndpointsOf(parsed).Select(server => Endpoints.Parse(server, tls is null ? "http" : "https")).ToArray();
        var login = LoginSession.Of(UserOf(parsed));
        GrpcChannel[] channels =
        [
            .. Enumerable.Range(0, plan.Connections)
                .Select(at => GrpcTransport.OpenChannel(servers[at % servers.Length], tls, ClientTlsFlags.Names, login)),
        ];
        try
        {
            // The first call to each server logs in, which must not be measured.
            foreach (var channel in channels.Take(login is null ? 0 : servers.Length))
                await LogInAsync(channel, cancellationToken);
            await using var load = make(plan);
            var result = await WithProgressAsync(writer, progress => new BenchRun(plan, channels).RunAsync(name, load, progress, cancellationToken));
            Write(writer, plan, result);
            return result.Errors == 0 ? ExitCode.Ok : ExitCode.Error;
        }
        catch (LutraException refusal) when (Refusals.IsOfAccess(refusal))
        {
            throw Refusals.Explain(refusal, login?.Credentials, tls);
        }
        catch (GrpcException broken)
        {
            throw new LutraException(LutraError.Unavailable, broken.Message, broken);
        }
        finally
        {
            foreach (var channel in channels)
                channel.Dispose();
        }
    }

    private static async Task LogInAsync(GrpcChannel channel, CancellationToken cancellationToken)
    {
        try
        {
            await channel.CallAsync("etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, cancellationToken);
        }
        catch (GrpcException)
        {
            // Recent versions of etcd show their status only to root. A failed login is a LutraException.
        }
    }

    private static async Task<BenchResult> WithProgressAsync(ResultWriter writer, Func<Action<string, long, long>, Task<BenchResult>> run)
    {
        if (!writer.IsTable)
            return await run((_, _, _) => { });
        var errors = ErrorOutput.Styled;
        return await errors.Progress().AutoClear(true).StartAsync(async context =>
        {
            var task = context.AddTask("connecting");
            return await run((what, done, of) =>
            {
                task.Description = what;
                task.MaxValue = Math.Max(1, of);
                task.Value = done;
            });
        });
    }

    private static void Write(ResultWriter writer, BenchPlan plan, BenchResult result)
    {
        var latencies = result.Latencies;
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["workload"] = result.Workload,
                ["connections"] = plan.Connections,
                ["workers"] = plan.Workers,
                ["keys"] = plan.Keys,
                ["versions"] = plan.Versions,
                ["value_bytes"] = plan.ValueBytes,
                ["seconds"] = Math.Round(result.Elapsed.TotalSeconds, 3),
                ["operations"] = latencies.Count,
                ["errors"] = result.Errors,
                ["per_second"] = Math.Round(result.PerSecond, 1),
                ["p50_micros"] = latencies.Percentile(0.5),
                ["p90_micros"] = latencies.Percentile(0.9),
                ["p99_micros"] = latencies.Percentile(0.99),
                ["p999_micros"] = latencies.Percentile(0.999),
                ["max_micros"] = latencies.MaxMicros,
            });
        }
        else
        {
            writer.Rows(
                ["workload", "operations", "errors", "per second", "p50", "p90", "p99", "p99.9", "max"],
                [[result.Workload, Whole(latencies.Count), Whole(result.Errors), Whole((long)result.PerSecond), .. ((double[])[0.5, 0.9, 0.99, 0.999]).Select(share => Millis(latencies.Percentile(share))), Millis(latencies.MaxMicros)]]);
        }

        if (result.Error is { } error)
            ErrorOutput.Hint($"{Plural.Of(result.Errors, "error")}; the last: {error}");
    }
}
