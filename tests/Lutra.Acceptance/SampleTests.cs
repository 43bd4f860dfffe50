using System.Diagnostics;
using Lutra.Acceptance.Processes;
using Lutra.Acceptance.Upgrades;

namespace Lutra.Acceptance;

/// <summary>The programs in samples/ work, both compiled now, and compiled for the previous release and run with the current libraries.</summary>
public sealed class SampleTests
{
    private const string Current = "current";

    public static TheoryData<string> Builds => [Current, .. Tier.Pick([], full: new[] { OldRelease.Version })];

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task Three_replicas_inside_one_program_agree(string build) =>
        Assert.Equal("name = otter, at revision 2", await RunAsync(build, "Embedded", ThreeAddresses()));

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task A_state_machine_of_ones_own_runs_on_the_consensus_core_alone(string build)
    {
        var told = await RunAsync(build, "OwnStateMachine");
        Assert.Contains("leads in term 1.", told, StringComparison.Ordinal);
        Assert.Contains("The same at a follower: NotLeader", told, StringComparison.Ordinal);
        for (var node = 1; node <= 3; node++)
            Assert.Contains("counts 42.", told.Split('\n')[^node], StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task Row_4_2_the_calls_of_a_small_Raft_library_have_their_counterparts(string build)
    {
        var told = (await RunAsync(build, "ThreeServers", ThreeAddresses())).Split('\n');
        Assert.Equal(["Follower", "Follower", "Leader"], told[..3].Select(line => line.Split(": ")[1]).Order());
        Assert.Equal("Value: world, Exists: True", told[3]);
        Assert.Equal("The key that nobody put: Exists: False", told[4]);
        Assert.Equal("Value: still, with two of three nodes", told[5]);
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task Programs_agree_through_a_store(string build)
    {
        await using var cluster = await RealCluster.StartAsync(1);
        string[] expected =
        [
            "Lu is 3.", "The job was free: True.", "Now it is ann's.", "The lock is ours: True, and nobody else's: True.", "doors/front is open.", "doors/front is closed.",
            "ann speaks.", "Nobody speaks: True.",
        ];
        Assert.Equal(expected, (await RunAsync(build, "Together", cluster.Address(0))).Split('\n'));
    }

    /// <summary>The tests of Lutra.Extensions run the current build with several replicas.</summary>
    [Fact]
    [FullTier]
    public async Task The_shop_of_the_previous_release_shows_an_order_through_both_caches()
    {
        using var folder = new ProcessFolder();
        using var http = await StartWebAppAsync("Shop", folder);
        (await http.PutAsync("products/fish?price=3", null)).EnsureSuccessStatusCode();
        Assert.Contains("fish", await http.GetStringAsync("products"), StringComparison.Ordinal);
        Assert.Equal(("[]", "[]"), (await http.GetStringAsync("orders/ann"), await http.GetStringAsync("orders")));

        (await http.PutAsync("orders/ann/fish", null)).EnsureSuccessStatusCode();

        Assert.Equal("""["fish"]""", await http.GetStringAsync("orders/ann"));
        Assert.Equal("""["ann/fish"]""", await http.GetStringAsync("orders"));
        Assert.Equal("Healthy", await http.GetStringAsync("ready"));
    }

    private static async Task<HttpClient> StartWebAppAsync(string sample, ProcessFolder folder)
    {
        var app = Path.Combine(await OldRelease.CompileSampleAsync(sample), $"{sample}.dll");
        var (url, address) = ($"http://localhost:{LoopbackPorts.Next()}", $"localhost:{LoopbackPorts.Next()}");
        var run = folder.Add(LutraProcess.Run(
        [
            "dotnet", app, $"--contentRoot={folder.Path}", $"--urls={url}",
            $"--Lutra:Address={address}", $"--Lutra:Peers=1={address}", $"--Lutra:Directory={folder.Path}",
        ]));
        await run.UntilOutputAsync("Application started");
        return new HttpClient { BaseAddress = new Uri(url) };
    }

    private static string[] ThreeAddresses() => [.. Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}")];

    private static async Task<string> RunAsync(string build, string sample, params string[] arguments)
    {
        var folder = build == Current ? AppContext.BaseDirectory : await OldRelease.CompileSampleAsync(sample);
        string[] words = [Path.Combine(folder, $"{sample}.dll"), .. arguments];
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var ran = await Process.RunAndCaptureTextAsync("dotnet", words, timeout.Token);
        Assert.True(ran.ExitStatus.ExitCode == 0, $"{ran.StandardOutput}\n{ran.StandardError}");
        return ran.StandardOutput.TrimEnd().ReplaceLineEndings("\n");
    }
}
