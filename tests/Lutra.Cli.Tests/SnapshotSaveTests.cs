using System.Net;
using Lutra.Cli.Output;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>A node with little memory sends one snapshot at a time.</summary>
public sealed class SnapshotSaveTests : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("lutra-snapshot-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_snapshot_waits_until_the_other_one_has_ended()
    {
        await using var served = await StartSmallAsync();
        using var other = served.Node.Clients.Open("127.0.0.1:1");
        var held = await other.ReserveSnapshotAsync(waits: true, TestContext.Current.CancellationToken);

        var saving = SaveAsync(served, timeout: "60");
        await UntilWaitedAsync(served, times: 2);
        held.Dispose();
        Assert.Equal(0, (await saving).Exit);
    }

    [Fact]
    public async Task A_snapshot_that_waits_too_long_for_others_names_them()
    {
        await using var served = await StartSmallAsync();
        using var other = served.Node.Clients.Open("127.0.0.1:1");
        using var held = await other.ReserveSnapshotAsync(waits: true, TestContext.Current.CancellationToken);

        // On a busy machine, a short timeout can end before the node's first response.
        var late = await Poll.ValueAsync(
            () => SaveAsync(served, timeout: "2"), run => run.Errors.Contains("as many snapshots as its memory", StringComparison.Ordinal));
        Assert.Equal((int)ExitCode.Unavailable, late.Exit);
        Assert.Empty(folder.GetFiles());
    }

    [Fact]
    public async Task A_request_over_REST_waits_unless_it_asks_not_to()
    {
        await using var served = await StartSmallAsync();
        using var other = served.Node.Clients.Open("127.0.0.1:1");
        var held = await other.ReserveSnapshotAsync(waits: true, TestContext.Current.CancellationToken);
        var target = new Uri($"http://{served.Address}/snapshot");
        using var http = new HttpClient();
        var waiting = http.GetAsync(target);
        await UntilWaitedAsync(served, times: 1);

        using var impatient = new HttpRequestMessage(HttpMethod.Get, target) { Headers = { { "Lutra-No-Wait", "true" } } };
        using var refused = await http.SendAsync(impatient);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        held.Dispose();
        using var sent = await waiting;
        Assert.Equal(HttpStatusCode.OK, sent.StatusCode);
    }

    private static Task<ServedNode> StartSmallAsync() =>
        ServedNode.StartAsync(options => options with { MemoryLimitBytes = 256 * 1024 * 1024 });

    private static Task UntilWaitedAsync(ServedNode served, int times) =>
        Poll.UntilAsync(async () => await served.MetricAsync("lutra_client_throttled_total", "pool=\"snapshots\"") >= times);

    private Task<CommandRun> SaveAsync(ServedNode served, string timeout) => CommandRun.OfAsync(
        ["snapshot", "save", Path.Combine(folder.FullName, "snapshot"), "--endpoints", served.Address, "--timeout", timeout]);
}
