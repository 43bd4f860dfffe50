using System.Diagnostics;
using System.Net;
using Lutra.Acceptance.Doctor;
using Lutra.Acceptance.Faults.Histories;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Faults;

/// <summary>A real disk that accepts writes and does not complete them: strace delays every sync of a node for two minutes.</summary>
public sealed class StuckDiskTests
{
    // A node stops after 20 s with a stuck disk.
    private static readonly TimeSpan givenUp = TimeSpan.FromSeconds(180);

    [Fact]
    public async Task D10_a_stuck_disk_costs_the_leader_its_leadership_at_once_and_its_process_soon()
    {
        Tools.Require("strace");
        var figures = new Figures("stuck disk");
        await using var cluster = await LinkedCluster.StartAsync(3);
        await using var work = await Work.BeginAsync(cluster, Amount.Seed);
        await work.ProgressAsync(50);
        var stuck = await cluster.LeaderAsync();
        var process = cluster.Process(stuck);
        var held = Stopwatch.GetTimestamp();
        await using (await FaultyCalls.AttachAsync(process.Id, "fdatasync", "delay_enter=120s"))
        {
            // The others commit without the stuck disk, or under the next leader.
            figures.Waited(await cluster.WritableAsync([.. Enumerable.Range(0, 3).Where(node => node != stuck)]));
            await work.ProgressAsync(50);
            await cluster.UntilAsync(async () => await cluster.LeaderNowAsync() is >= 0 and var leader && leader != stuck);

            // strace keeps the thread with the delayed sync, and so the rest of the process. A zombie has ended by itself.
            while (!HasEnded(process.Id))
            {
                Assert.True(Stopwatch.GetElapsedTime(held) < givenUp, $"Still running:\n{process.Output}");
                await Task.Delay(50);
            }
        }

        await process.ExitedAsync(LinkedCluster.Patience);
        Assert.NotEqual(0, process.ExitCode);
        Assert.Contains("s; check the disk", process.Output, StringComparison.Ordinal);
        cluster.Start(stuck);
        figures.Tell($"ended after {Stopwatch.GetElapsedTime(held).TotalSeconds:0} s. {await work.JudgeAsync()}");
    }

    [Fact]
    public async Task A_single_node_with_a_stuck_disk_is_live_but_not_ready_and_resumes()
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        await using (await FaultyCalls.AttachAsync(cluster[1].Id, "fdatasync", "delay_enter=120s", FailingNodes.LogWriter))
        {
            using var value = new StringContent("""{"value":"a"}""", null, "application/json");
            using var put = await cluster.Http().PutAsync(new Uri(cluster.Url(1), "/key/a"), value);
            Assert.Equal(HttpStatusCode.GatewayTimeout, put.StatusCode);
            await cluster.FindsAsync("The disk of node 1 has not completed a write");
            await ProbeAsync(HttpStatusCode.ServiceUnavailable, "/readyz", "/health");
            await ProbeAsync(HttpStatusCode.OK, "/livez", "/health?serializable=true", "/readyz?exclude=log_sync");
        }

        await cluster.HealthyAsync();
        await ProbeAsync(HttpStatusCode.OK, "/readyz", "/health");

        async Task ProbeAsync(HttpStatusCode expected, params string[] paths)
        {
            foreach (var path in paths)
            {
                using var response = await cluster.Http().GetAsync(new Uri(cluster.Url(1), path));
                Assert.Equal((path, expected), (path, response.StatusCode));
            }
        }
    }

    private static bool HasEnded(int process)
    {
        try
        {
            return File.ReadLines($"/proc/{process}/status").Any(line => line.StartsWith("State:\tZ", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return true;
        }
    }
}
