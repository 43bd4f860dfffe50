namespace Lutra.Acceptance.Faults;

/// <summary>Runs <c>bench/run noisy-neighbours</c> without etcd. It saturates the machine, so no other test runs beside it.</summary>
[Collection(nameof(RunsAlone))]
public sealed class NoisyNeighboursTests
{
    [Fact]
    public async Task Noisy_neighbours_harm_neither_the_cluster_nor_a_quiet_client()
    {
        if (LutraProcess.Program.Length > 1)
            Tools.NotRun("the memory limit is tested on the native binary, and LUTRA_PROGRAM does not name one");
        var seconds = Amount.Of("LUTRA_NOISY_SECONDS", Tier.Pick(30, 300));
        var seed = Amount.Seed;

        // The nodes keep their default request timeout.
        using var run = LutraProcess.Run(
        [
            "env", "-u", "LUTRA_REQUEST_TIMEOUT", "dotnet", Path.Combine(AppContext.BaseDirectory, "Lutra.Bench.dll"),
            "noisy-neighbours", LutraProcess.Program[0], "--etcd", "0", "--seconds", $"{seconds}", "--seed", $"{seed}",
        ]);
        await run.ExitedAsync(TimeSpan.FromSeconds(seconds + 300));

        Assert.True(run.ExitCode == 0, run.Output);
        new Figures("noisy-neighbours", seed).Tell(run.StandardOutput.Trim().Split('\n')[^1]);
    }
}
