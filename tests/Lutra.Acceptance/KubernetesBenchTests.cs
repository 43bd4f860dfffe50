using System.Text.Json.Nodes;
using Lutra.Acceptance.Etcd;

namespace Lutra.Acceptance;

/// <summary><c>lutra bench kubernetes</c> against real processes. The tests expect no latency, because the machine may be busy.</summary>
public sealed class KubernetesBenchTests
{
    [Fact]
    public async Task The_busy_profile_runs_against_etcd_and_finds_no_fault()
    {
        await using var etcd = await RealEtcd.StartInstalledAsync();
        var (exitCode, output) = await LutraProcess.RunAsync(
            Line(etcd.Address(0), "--nodes=100", "--pods=60", "--profile=busy", "--api-servers=1", "--round=1", "--seconds=2"));
        var result = SoundResult(exitCode, output);
        Assert.All(["heartbeat", "node_status", "pod_write", "pod_get", "event", "compaction", "count"], kind => Assert.NotNull(result["requests"]![kind]));
        Assert.InRange((long)result["counts"]!["watch_events"]!, 1, long.MaxValue);
    }

    [Fact]
    [FullTier]
    public async Task A_run_survives_the_death_of_the_leader_and_reports_it()
    {
        await using var cluster = await RealCluster.StartAsync(3);
        using var bench = LutraProcess.Start(Line(string.Join(',', cluster.Urls), "--nodes=500", "--pods=300", "--profile=busy", "--round=5", "--seconds=15"));
        await bench.UntilOutputAsync("1 s: ");
        cluster.Process(await cluster.LeaderAsync()).Kill();
        await bench.ExitedAsync(TimeSpan.FromMinutes(5));
        var counts = SoundResult(bench.ExitCode, bench.Output)["counts"]!;
        Assert.All(["leader_changes", "retries", "watches_resumed"], name => Assert.InRange((long)counts[name]!, 1, long.MaxValue));
    }

    private static string[] Line(string servers, params string[] options) => ["bench", "kubernetes", $"--server={servers}", "--output=json", .. options];

    private static JsonNode SoundResult(int exitCode, string output)
    {
        var result = JsonNode.Parse(output.Split('\n').SingleOrDefault(line => line.StartsWith('{')) ?? "null");
        Assert.True(result is not null && result["ended_by"] is null && result["faults"]!.AsArray().Count == 0, output);
        Assert.Equal((bool)result["met"]! ? 0 : 1, exitCode);
        return result;
    }
}
