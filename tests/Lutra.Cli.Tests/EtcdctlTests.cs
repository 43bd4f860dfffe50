using System.Text.Json.Nodes;
using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>The health checks of Compose files that were written for etcd's images.</summary>
public sealed class EtcdctlTests
{
    [Theory]
    [InlineData("--endpoints=http://NODE endpoint health")]
    [InlineData("endpoint health --endpoints NODE --cluster -wsimple")]
    [InlineData("--user root:unneeded endpoint --endpoints=NODE health --insecure-skip-tls-verify")]
    [InlineData("--user=: --endpoints=NODE endpoint health")]
    public async Task A_serving_node_is_healthy(string line)
    {
        await using var node = await ServedNode.StartAsync();
        var run = await RunAsync(line.Replace("NODE", node.Address, StringComparison.Ordinal));
        Assert.Equal((0, ""), (run.Exit, run.Errors));
        Assert.Matches($"^(http://)?{node.Address} is healthy: successfully committed proposal: took = [0-9.]+ms", run.Output);
    }

    [Theory]
    [InlineData("https://[127.0.0.1]:2379", "https://127.0.0.1:2379/")]
    [InlineData("[::1]:2379", "http://[::1]:2379/")]
    [InlineData("\"http://a:1\",\"b:2\"", "http://a:1/ http://b:2/")]
    public void Endpoints_may_be_written_as_for_etcdctl(string given, string meant)
    {
        var arguments = new EtcdctlArguments(["--endpoints", given]);
        Assert.Equal(meant, string.Join(' ', arguments.Addresses.Select(arguments.EndpointOf)));
    }

    [Fact]
    public async Task Every_endpoint_must_be_healthy()
    {
        await using var node = await ServedNode.StartAsync();
        var run = await RunAsync($"endpoint health -w json --endpoints={node.Address} --endpoints=127.0.0.1:{LoopbackPorts.Next()}");
        Assert.Equal(1, run.Exit);
        Assert.Equal([true, false], JsonNode.Parse(run.Output)!.AsArray().Select(row => (bool)row!["health"]!));
    }

    [Fact]
    public async Task A_member_that_has_never_started_is_not_checked()
    {
        await using var node = await ServedNode.StartAsync();
        var absent = $"127.0.0.1:{LoopbackPorts.Next()}";
        var added = await CommandRun.OfAsync(["member", "add", "2", absent, "-s", node.Address, "--timeout=50"]);
        Assert.True(added.Exit == 0, added.Errors);
        var run = await RunAsync($"endpoint health --cluster --endpoints={node.Address}");
        Assert.Equal((0, ""), (run.Exit, run.Errors));
    }

    [Fact]
    public async Task An_alarm_is_unhealthy()
    {
        await using var node = await ServedNode.StartAsync();
        await node.Node.ChangeAlarmAsync(new Alarm(1, AlarmKind.NoSpace), true, CancellationToken.None);
        var run = await RunAsync($"endpoint health --endpoints={node.Address}");
        Assert.Equal((1, ""), (run.Exit, run.Output));
        Assert.Contains("Active Alarm(s): NOSPACE", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("get --prefix a", "Use: lutra get")]
    [InlineData("--user root:secret snapshot save file", "Use: lutra snapshot save")]
    [InlineData("endpoint status -w table", "Use: lutra status")]
    [InlineData("lease timetolive 1", "lutra lease get")]
    [InlineData("snapshot restore file", "Use: lutra etcd snapshot restore")]
    [InlineData("defrag", "nothing to defragment")]
    [InlineData("check perf", "Use: lutra bench")]
    [InlineData("cluster-health", "Use: lutra status")]
    [InlineData("make-mirror other:2379", "--follow")]
    [InlineData("--help", "Use: lutra --help")]
    [InlineData("endpoint health --discovery-srv=a", "--discovery-srv is not supported")]
    [InlineData("endpoint health --cert=a", "must be given together")]
    [InlineData("endpoint health --dial-timeout=3", "must be a duration")]
    [InlineData("endpoint health -w protobuf", "must be simple, json or table")]
    [InlineData("endpoint health --user", "needs a value")]
    public async Task Anything_else_fails_with_advice(string line, string advice)
    {
        var run = await RunAsync($"--endpoints=127.0.0.1:{LoopbackPorts.Next()} {line}");
        Assert.Equal((1, ""), (run.Exit, run.Output));
        Assert.Contains(advice, run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/usr/local/bin/etcd", "etcd")]
    [InlineData("/opt/bitnami/etcd/bin/etcdctl", "etcdctl")]
    [InlineData("--server=http://proxy/etcd", "--server=http://proxy/etcd")]
    public void A_leading_path_stands_for_its_program(string first, string meant) =>
        Assert.Equal([meant, "x"], ProgramName.ApplyTo([first, "x"]));

    private static Task<CommandRun> RunAsync(string line) =>
        CommandRun.OfAsync(["etcdctl", "--dial-timeout=0", "--command-timeout=50s", .. line.Split(' ')]);
}
