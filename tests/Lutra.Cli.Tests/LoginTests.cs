using Lutra.Cli.Tests.BadInput;
using Lutra.Cli.Tests.Bench;
using Lutra.Node.Model.Options;
using Lutra.Standby;

namespace Lutra.Cli.Tests;

/// <summary>Everything that calls a server logs in alike.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private ServedNode served = null!;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        await served.Node.Users.ChangeAsync(new AddUser("root", "secret"));
        await served.Node.Users.ChangeAsync(new GrantRole("root", "root"));
    }

    public ValueTask DisposeAsync() => served.DisposeAsync();

    [Theory]
    [InlineData("doctor", "")]
    [InlineData("doctor", " --user root:typo")]
    [InlineData("follow status", " --user root:typo")]
    [InlineData("backup acknowledge", " --user root:typo")]
    [InlineData("bench put", " --user root:typo")]
    public async Task A_failed_login_is_explained_as_by_get(string command, string user)
    {
        await served.Node.Users.ChangeAsync(new EnableAuth());
        var (get, other) = (await RunAsync("get a" + user), await RunAsync(command + user));
        Assert.NotEqual(0, get.Exit);
        Assert.Equal(get.Exit, other.Exit);
        Assert.Equal(get.Errors, other.Errors);
    }

    [Fact]
    public async Task The_commands_of_a_shell_share_its_login_unless_they_name_a_user()
    {
        await served.Node.Users.ChangeAsync(new EnableAuth());
        using var shell = LutraProcess.Start("shell", "-s", served.Address, "--user", "root:secret", "--timeout", "60s");
        await shell.WriteAsync("lutra put a 1\nlutra put b 2\nget a\nlutra get b\nlutra put c 3 --user root:typo\n");
        shell.EndInput();
        await shell.ExitedAsync(TimeSpan.FromMinutes(2));
        await served.Node.Users.ChangeAsync(new DisableAuth());
        Assert.Equal(["a", "b"], await served.Node.ListAsync("").Select(each => each.KeyText()).ToListAsync());
        Assert.Equal(2, await served.CountCallsAsync("Authenticate"));
    }

    [Fact]
    public async Task A_token_file_replaces_the_user_and_its_faults_are_named()
    {
        await served.Node.Users.ChangeAsync(new EnableAuth());
        var file = Path.GetTempFileName();
        Assert.Contains("must contain one token", (await RunAsync($"get a --token-file {file}")).Errors, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, await served.Node.Users.LoginAsync("root", "secret") + "\r\n");
        foreach (var command in new[] { "put a 1", "get a --transport rest", "status" })
            Assert.Equal(0, (await RunAsync($"{command} --token-file {file}")).Exit);
        Assert.Contains("either --user", (await RunAsync($"get a --token-file {file} --user root:x")).Errors, StringComparison.Ordinal);
        File.Delete(file);
        Assert.Contains($"token file {file}", (await RunAsync($"put a 1 --token-file {file}")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_command_replaces_the_user_and_its_faults_are_named()
    {
        await served.Node.Users.ChangeAsync(new EnableAuth());
        var print = $"echo {await served.Node.Users.LoginAsync("root", "secret")}";
        foreach (var command in new[] { "put a 1", "get a --transport rest", "status" })
            Assert.Equal(0, (await RunAsync(command, "--token-command", print)).Exit);
        Assert.Contains("either --user", (await RunAsync("get a --user root:x --token-command", print)).Errors, StringComparison.Ordinal);

        (string Command, string Expected)[] faults =
        [
            ($"{print} && exit 3", "exited with code 3"), ("exit 0", "one token"), ("echo secret words", "one token"), ("", "is empty"),
            ("echo secret", "token is invalid"), ("yes", OperatingSystem.IsWindows() ? "failed" : "more than a token"),
        ];
        foreach (var (command, expected) in faults)
        {
            var errors = (await RunAsync("get a --token-command", command)).Errors;
            Assert.Contains(expected, errors, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_benchmark_needs_no_permission_to_read_the_status()
    {
        await using var store = await FaultyStore.StartAsync(served.Address);
        store.DeniedPath = "/etcdserverpb.Maintenance/Status";
        var run = await CommandRun.OfAsync($"bench put --workers 1 --warm-up 0s --seconds 1 --user app:x -s {store.Address}".Split(' '));
        Assert.True(run.Exit == 0, run.Errors);
    }

    [Fact]
    public async Task A_standby_logs_in_again_when_its_source_enables_authentication()
    {
        var settings = new FollowSettings(
            [new Uri($"http://{served.Address}")], Tls: null, new("root", "secret"), TimeSpan.FromHours(1), OptionNames.Serve);
        using var member = new SourceMember(settings.Endpoints[0], settings);
        await ReadAsync();
        Assert.Equal(1, member.Logins);
        await served.Node.Users.ChangeAsync(new EnableAuth());
        await Task.WhenAll(ReadAsync(), ReadAsync(), ReadAsync());
        Assert.Equal(2, member.Logins);

        Task ReadAsync() => member.RangeAsync(new() { Key = SourceMember.FirstKey }, TestContext.Current.CancellationToken);
    }

    private Task<CommandRun> RunAsync(string line, params string[] more) =>
        CommandRun.OfAsync([.. Arguments.Of(line), .. more, "-s", served.Address, "--timeout", "50"]);
}
