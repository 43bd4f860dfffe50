using Lutra.Acceptance.Packages;

namespace Lutra.Acceptance.Platforms;

/// <summary>The Windows and ARM builds. docs/getting-started/evidence.md#platforms says what emulation cannot show.</summary>
[Collection(nameof(RunsAlone))]
public abstract class EmulatedTests(string system, params string[] runnerOptions)
{
    [Fact]
    [FullTier]
    public async Task The_storage_tests_pass()
    {
        using var emulator = Emulator.Start(system);

        // Under Wine 8 the runtime crashes when it frees a dynamic method. The test framework's reflection makes them.
        await LutraProcess.SucceedAsync(
            "dotnet", "build", Path.Combine(Repository.Root(), "tests", "Lutra.Storage.Tests"), "--runtime", system, "--self-contained",
            "--artifacts-path", emulator.Folder, "-p:DynamicCodeSupport=false", "-p:RunAnalyzers=false", "-nodeReuse:false");
        var tests = emulator.Command($"bin/Lutra.Storage.Tests/debug_{system}/Lutra.Storage.Tests");
        var output = await LutraProcess.SucceedAsync(["env", "LUTRA_TIER=quick", .. tests, "-noColor", "-trait-", "Tier=check", "-trait-", "Tier=full", .. runnerOptions]);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
        Assert.Matches(@"Total: \d{3,}, Errors: 0, Failed: 0", output);
    }

    [Fact]
    [FullTier]
    public async Task Three_nodes_lose_no_write_when_the_leader_and_then_all_are_killed()
    {
        var archive = PackageFolder.File($"lutra-*-{system}.tar.gz");
        using var emulator = Emulator.Start(system);
        await LutraProcess.SucceedAsync("tar", "-xzf", archive, "-C", emulator.Folder);
        var lutra = emulator.Command("lutra");

        // The files are small, so that the writes fill several segments and tables.
        await using var cluster = await RealCluster.StartAsync(3, lutra, "--segment-size=4MiB", "--memtable-size=1MiB", "--election-timeout=5000");
        List<string> written = [];
        await WriteAsync(cluster, written);
        var leader = await cluster.LeaderAsync();
        cluster.Process(leader).Kill();
        await WriteAsync(cluster, written);
        cluster.Start(leader);
        await CheckAsync(cluster, written);

        await WriteAsync(cluster, written);
        for (var node = 0; node < cluster.Nodes; node++)
            cluster.Process(node).Kill();
        for (var node = 0; node < cluster.Nodes; node++)
            cluster.Start(node);
        await CheckAsync(cluster, written);

        Assert.Equal("OK", await LutraProcess.SucceedAsync([.. lutra, "put", "name", "otter", "--endpoints", cluster.Address(0), "--timeout=60"]));
        var snapshot = Path.Combine(emulator.Folder, "backup");
        await LutraProcess.SucceedAsync([.. lutra, "snapshot", "save", snapshot, "--endpoints", cluster.Address(1), "--timeout=60"]);
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "snapshot", "inspect", snapshot]);
    }

    private static string ValueOf(string key) => key + Incompressible.Text(100_000);

    private static async Task WriteAsync(RealCluster cluster, List<string> written)
    {
        for (var count = 0; count < 60; count++)
        {
            var key = $"key/{written.Count}";
            await cluster.Client.PutAsync(key, ValueOf(key), new WriteOptions(key));
            written.Add(key);
        }
    }

    private static async Task CheckAsync(RealCluster cluster, List<string> written)
    {
        for (var node = 0; node < cluster.Nodes; node++)
        {
            await cluster.ReadyAsync(node);
            foreach (var key in written)
                Assert.Equal(ValueOf(key), (await cluster.ClientOf(node).GetAsync(key, new ReadOptions(Consistency.Local)))?.Text());
        }
    }

    public sealed class Windows() : EmulatedTests("win-x64", "-parallelMode", "none");

    public sealed class Arm() : EmulatedTests("linux-arm64");
}
