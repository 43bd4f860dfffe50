namespace Lutra.Cli.Tests.BadInput;

/// <summary>A command reaches only the keys that were meant.</summary>
[Collection(nameof(CommandSweepTests))]
public sealed class ReachTests : IAsyncLifetime
{
    private ServedNode served = null!;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        string[] keys = ["shop/a", "shop-prod/a", "tmp1", "tmp2", "user:1", "users"];
        await served.Node.Transaction().Then([.. keys.Select(key => Do.Put(key, "1"))]).RunAsync();
        await served.Node.Users.ChangeAsync(new AddRole("staff"));
    }

    public ValueTask DisposeAsync() => served.DisposeAsync();

    [Fact]
    public async Task A_slip_changes_nothing_and_names_its_remedy()
    {
        (string Line, string Remedy)[] slips =
        [
            ("del|--prefix=|--yes", "--all"), ("del||--prefix|--yes", "--all"), ("del|--prefix|--yes", "needs a value"),
            ("del|--from=a|--to=|--yes", "omit it"), ("del|--all|--prefix=tmp|--yes", "cannot be combined"),
            ("del|tmp1|--all|--yes", "cannot be combined"), ("revert|--prefix=|--to=1|--yes", "--all"),
            ("undo|2|--prefix=|--yes", "omit --prefix"), ("role|grant-permission|staff|read|--prefix=", "--all"),
            ("role|grant-permission|staff|read|--from=", "omit it"), ("txn|--then|del-prefix ''", "del-all"),
            ("get|--prefix=|--format=env", "--all"), ("watch|--prefix||--|true", "--all"), ("apply|file|--prefix=|--yes", "--all"),
            ($"import|--from-etcd={served.Address}|--prefix=|--overwrite", "omit --prefix"),
            ($"import|--from-etcd={served.Address}|--prefix=a/|--into-prefix=|--overwrite", "--into-root"),
            ($"import|--from-etcd={served.Address}|--prefix=a/|--into-prefix=shop|--overwrite", "write 'shop/'"),
            ("del|--prefix=shop|--yes", "write 'shop/'"), ("del|--prefix=tmp|--yes", "add --beyond-folder"),
            ("del|--prefix=empty-|--dry-run", "add --beyond-folder"), ("role|grant-permission|staff|read|--prefix=tmp-", "--beyond-folder"),
            ("revert|--prefix=shop|--to=1|--yes", "write 'shop/'"), ("undo|2|--prefix=shop|--yes", "write 'shop/'"),
            ("mv|--prefix|shop|store|--yes", "write 'shop/'"), ("txn|--else|del-prefix shop", "write 'shop/'"),
            ("role|grant-permission|staff|read|--prefix=future", "write 'future/'"),
        ];
        foreach (var (line, remedy) in slips)
            Assert.Contains(remedy, (await RunAsync(2, line)).Errors, StringComparison.Ordinal);

        using var http = new HttpClient();
        foreach (var path in (string[])["revert?to_revision=1&prefix=", "revert?to_revision=1&from=", "undo?revision=2&prefix="])
            Assert.Equal(400, (int)(await http.PostAsync(new Uri($"http://{served.Address}/{path}"), content: null)).StatusCode);
        Assert.Throws<ArgumentException>(() => Do.DeletePrefix(""));
        Assert.Equal(2, served.Node.Revision.Value);
        Assert.Empty(served.Node.Auth.Roles["staff"].Permissions);
    }

    [Theory]
    [InlineData("del|--all|--yes", 0)]
    [InlineData("revert|--all|--to=1|--yes", 0)]
    [InlineData("txn|--then|del-all", 0)]
    [InlineData("del|--prefix=user:|--yes", 5)]
    [InlineData("del|--prefix=shop/|--yes", 5)]
    [InlineData("del|--prefix=shop|--beyond-folder|--yes", 4)]
    [InlineData("revert|--prefix=shop|--beyond-folder|--to=1|--yes", 4)]
    [InlineData("get|--all|--format=env", 6)]
    public async Task What_is_meant_is_done(string line, int keysLeft)
    {
        await RunAsync(0, line);
        Assert.Equal(keysLeft, await served.Node.ListAsync("").CountAsync());
    }

    [Theory]
    [InlineData("txn then 'del-prefix shop'", 6)]
    [InlineData("txn then 'del-prefix shop' --beyond-folder", 4)]
    [InlineData("txn --beyond-folder then 'del-prefix shop'", 4)]
    public async Task The_prompt_takes_the_option_that_it_advises(string line, int keysLeft)
    {
        using var shell = LutraProcess.Start("shell", "-s", served.Address, "--timeout", "60");
        await shell.WriteAsync($"{line}\n");
        shell.EndInput();
        await shell.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(keysLeft, await served.Node.ListAsync("").CountAsync());
    }

    [Theory]
    [InlineData("watch tmp1", "none")]
    [InlineData("watch tmp1 --pass-user", "ann:hunter2")]
    [InlineData("lock job", "ann:hunter2")]
    public async Task A_program_that_is_given_settings_gets_our_login_only_on_request(string command, string expected)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs a shell.");
        using var job = LutraProcess.Under(
            ["env", "LUTRA_USER=ann:hunter2"],
            [.. command.Split(' '), "-s", served.Address, "--", "sh", "-c", "echo user=${LUTRA_USER-none}"]);
        await job.UntilOutputAsync("user=");
        Assert.Contains($"user={expected}", job.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wide_grant_is_made_on_request_and_can_then_be_repeated_and_revoked()
    {
        const string Grant = "role|grant-permission|staff";
        await RunAsync(0, $"{Grant}|read|--prefix=shop|--beyond-folder");
        await RunAsync(0, $"{Grant}|read|--prefix=shop");
        await RunAsync(2, $"{Grant}|readwrite|--prefix=shop");
        await RunAsync(0, $"{Grant}|read|--prefix=tmp-|--beyond-folder");
        await RunAsync(0, $"{Grant}|read|--all");
        await RunAsync(0, "role|revoke-permission|staff|--prefix=shop");
        Assert.Equal("read\tall keys\nread\ttmp-*\n", (await RunAsync(0, "role|get|staff|-o|plain")).Output.ReplaceLineEndings("\n"));
    }

    private async Task<CommandRun> RunAsync(int exit, string line)
    {
        var words = line.Split('|');
        var end = Array.IndexOf(words, "--") is >= 0 and var at ? at : words.Length;
        var run = await CommandRun.OfAsync([.. words[..end], "-s", served.Address, "--timeout", "60", .. words[end..]]);
        Assert.True(exit == run.Exit, $"{line}: {run}");
        return run;
    }
}
