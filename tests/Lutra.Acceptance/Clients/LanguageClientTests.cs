using System.Globalization;

namespace Lutra.Acceptance.Clients;

/// <summary>The clients for Python and Node.js. Their scenarios are in <c>clients/scenarios</c>.</summary>
[CheckTier]
public sealed class LanguageClientTests
{
    [Fact]
    public async Task The_installed_packages_pass_the_scenarios()
    {
        LanguageClients.Require();
        var output = await LutraProcess.SucceedAsync([Path.Combine(LanguageClients.Folder, "test"), .. LutraProcess.Program]);
        Assert.Matches(@"# pass [1-9]\d+\n# fail 0\n", output);
    }

    [Theory]
    [InlineData("python")]
    [InlineData("node")]
    public async Task A_lock_excludes_that_of_dotnet(string language)
    {
        LanguageClients.Require();
        var command = language == "python"
            ? LanguageClients.Python("with lutra.Client().lock('job') as lock: print(lock.token, 'held'); sys.stdin.read()")
            : LanguageClients.Node("""
                await using lock = await new Client().lock('job');
                console.log(`${lock.token} held`);
                await process.stdin.toArray();
                """);
        await using var cluster = await RealCluster.StartAsync(1);
        var first = await cluster.Client.Locks.AcquireAsync("job");
        using var program = LutraProcess.Run(["env", $"LUTRA_ENDPOINTS={cluster.Endpoints}", .. command]);
        await Poll.UntilAsync(async () => await cluster.Client.ListAsync("job/").CountAsync() == 2, () => program.Output);
        var last = cluster.Client.Locks.AcquireAsync("job").AsTask();
        await Poll.UntilAsync(async () => await cluster.Client.ListAsync("job/").CountAsync() == 3);
        Assert.Empty(program.StandardOutput.Trim());

        await first.DisposeAsync();
        await program.UntilOutputAsync("held");
        Assert.False(last.IsCompleted);
        program.EndInput();
        await using var third = await last;
        var token = long.Parse(program.StandardOutput.Split(' ')[0], CultureInfo.InvariantCulture);
        Assert.InRange(token, first.FencingToken + 1, third.FencingToken - 1);
    }
}
