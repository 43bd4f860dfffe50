namespace Lutra.Acceptance.Dev;

/// <summary>The commands of the command line at the prompts of <c>lutra shell</c>, <c>dev</c> and <c>serve</c>.</summary>
public sealed class PromptCommandTests
{
    [Fact]
    public async Task The_shell_runs_commands_and_keeps_the_meaning_of_its_own_verbs()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var said = await LutraProcess.ShellAsync(cluster.Address(0), """
            put shop/colour green
            put shop/session open --ttl 10m
            del --prefix shop/
            del shop/colour --dry-run
            del shop/colour --dryrun
            del shop/colour -y --help
            exists --all
            put '--prefix' --verbose
            del '--prefix'
            get --prefix shop/
            history shop/colour
            txn --if 'exists shop/colour' --then 'put done yes'
            status -o json
            lock 'front door' -- sleep 600
            lock door --show
            put file - --ttl 10m
            begin
            undo 2 --yes
            discard
            del --prefix shop/ --yes
            """);

        string[] expected =
        [
            "Confirm with --yes", "shop/session\topen", "\tshop/colour\tgreen",
            "\"revision\":6", $"terminal:\n  lutra --endpoints http://{cluster.Address(0)} lock 'front door' -- sleep 600\n",
            "Would delete 1 key", "no option --dryrun", "Usage: exists", "(integer) 1",
            "The lock door is free.", "cannot read standard input", "cannot be part of a transaction",
        ];
        Assert.All(expected, text => Assert.True(said.Contains(text, StringComparison.Ordinal), $"{text} is missing in: {said}"));
        Assert.Equal(["done"], await cluster.Client.ListAsync("").Select(each => each.KeyText()).ToArrayAsync());
    }

    [Fact]
    public async Task The_shell_works_in_a_terminal_without_a_writable_home_directory()
    {
        Tools.Require("script");
        await using var cluster = await RealCluster.StartAsync(1);
        var command = $"'{string.Join("' '", LutraProcess.Program)}' shell {cluster.Address(0)}";
        using var shell = LutraProcess.Run(
            ["env", "-u", "XDG_DATA_HOME", "-u", "LUTRA_HISTORY", "HOME=/dev/null", "TERM=xterm", "script", "-qec", command, "/dev/null"]);
        await shell.WriteAsync("put name otter\nexit\n");
        await shell.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((0, "otter"), (shell.ExitCode, (await cluster.Client.GetAsync("name"))?.Text()));
    }

    [Fact]
    public async Task Commands_run_as_the_user_of_the_shell_unless_they_name_servers()
    {
        await using var cluster = await RealCluster.StartAsync(1, "--bcrypt-cost=4");
        foreach (var change in new AuthChange[] { new AddUser("root", "otter"), new GrantRole("root", "root"), new EnableAuth() })
            await cluster.Client.Users.ChangeAsync(change);

        using var shell = LutraProcess.Start("shell", cluster.Address(0), "--user", "root:otter");
        await shell.WriteAsync($"put name seal --ttl 10m\nlease list --endpoints {cluster.Address(0)}\n");
        shell.EndInput();
        await shell.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.DoesNotContain("in line 1", shell.Output, StringComparison.Ordinal);
        Assert.Contains("Add --user", shell.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dev")]
    [InlineData("serve")]
    public async Task The_prompt_of_a_node_runs_commands_against_that_node(string command)
    {
        var folder = Directory.CreateTempSubdirectory("lutra-prompt-").FullName;
        string[] options = command == "dev" ? ["--nodes=1"] : [$"--port={LoopbackPorts.Next()}", "--interactive"];
        using (var prompt = LutraProcess.Start([command, $"--dir={folder}", .. options]))
        {
            await prompt.WriteAsync("put shop/colour green --ttl 10m --timeout 2m\nget --prefix shop/\n");
            prompt.EndInput();
            await prompt.ExitedAsync(TimeSpan.FromMinutes(3));
            Assert.Contains("shop/colour\tgreen", prompt.Output, StringComparison.Ordinal);
        }

        Directory.Delete(folder, recursive: true);
    }
}
