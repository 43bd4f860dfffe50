namespace Lutra.Cli.Tests.Serve;

/// <summary>What a node refuses without being asked, and that each remedy works.</summary>
[CheckTier]
public sealed class SafeStartTests : IDisposable
{
    private const string Root = "--user=root:secret", Password = "--initial-root-password=secret";
    private const string Secret = "--peer-secret=0123456789abcdef0123456789abcdef";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-safe-start-").FullName;
    private readonly int port = LoopbackPorts.NextRange(3);
    private readonly List<LutraProcess> processes = [];

    public void Dispose()
    {
        processes.ForEach(process => process.Dispose());
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData("A=", "--listen=0.0.0.0:PORT --auto-tls " + Secret, "--initial-root-password")]
    [InlineData("A=", "--listen=0.0.0.0:PORT --auto-tls " + Password, "as peers")]
    [InlineData("A=", "--peer-addr=db1:2380", "--peer-secret")]
    [InlineData("A=", "--peer-addr=db1:2380 --peer-secret=cleartext,0123456789abcdef0123456789abcdef", "remove \"cleartext\"")]
    [InlineData("LUTRA_INITIAL_ROOT_PASSWORD=", "", "LUTRA_INITIAL_ROOT_PASSWORD is empty")]
    [InlineData("LUTRA_PEER_SECRET_FILE=", "", "LUTRA_PEER_SECRET_FILE is empty")]
    [InlineData("LUTRA_BACKUP_KEY_FILE=", "--backup-to=backup", "LUTRA_BACKUP_KEY_FILE is empty")]
    [InlineData("ETCD_ROOT_PASSWORD=secret", "", "LUTRA_INITIAL_ROOT_PASSWORD")]
    [InlineData("ETCD_INITIAL_ROOT_PASSWORD=secret", "", "LUTRA_INITIAL_ROOT_PASSWORD")]
    public async Task A_node_that_would_be_open_creates_no_cluster(string variable, string options, string remedy)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs env.");
        var words = options.Replace("PORT", $"{port}", StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await RefusedAsync(Track(LutraProcess.Under(["env", variable], [.. Arguments(0), .. words])), remedy);
        Assert.False(Directory.Exists(Path.Combine(folder, "1")));
    }

    [Fact]
    public async Task A_store_is_served_beyond_its_machine_only_with_users_who_then_stay()
    {
        string[] exposed = [$"--listen=0.0.0.0:{port}", "--auto-tls", Secret];
        string[] client = [$"--endpoints=https://localhost:{port}", "--insecure-skip-tls-verify", Root, "--timeout=60"];
        await WriteAndStopAsync();
        await RefusedAsync(Serve(0, exposed), "authentication is not enabled");

        var node = Serve(0, [.. exposed, Password]);
        await node.UntilOutputAsync("Enabled authentication");
        var (_, refusal) = await LutraProcess.RunAsync(["auth", "disable", .. client]);
        Assert.Contains("first set --client-cert-auth", refusal, StringComparison.Ordinal);
        await StopAsync(node);

        await Serve(0, exposed).UntilOutputAsync("is the leader");
        Assert.Equal("otter", await LutraProcess.LineAsync(["get", "name", .. client]));
    }

    [Fact]
    public async Task Where_users_are_enabled_a_node_joins_only_after_root_has_added_it()
    {
        await Serve(0, Password).UntilOutputAsync("Enabled authentication");
        var stranger = Serve(1, "--join", $"--peers=localhost:{port}");
        await stranger.UntilOutputAsync($"root must add the node: 'lutra member add localhost:{port + 1}'");
        Assert.DoesNotContain($":{port + 1}", await RunAsync("member", "list", Root), StringComparison.Ordinal);

        await RunAsync("member", "add", $"localhost:{port + 1}", Root);
        await stranger.UntilOutputAsync("is the leader");
    }

    [Fact]
    public async Task A_node_with_the_secret_of_the_peers_adds_itself()
    {
        await Serve(0, Password, Secret).UntilOutputAsync("Enabled authentication");
        await Serve(1, "--join", $"--peers=localhost:{port}", Secret).UntilOutputAsync("is the leader");
    }

    [Fact]
    public async Task A_node_waits_beside_its_backup_whatever_its_settings_until_that_is_restored()
    {
        var backup = Path.Combine(folder, "backup");
        var node = Serve(0, $"--backup-to={backup}");
        await PutAsync(node);
        await UntilExportSaysAsync(backup, "otter");
        await StopAsync(node);
        Directory.Delete(Path.Combine(folder, "1"), recursive: true);

        node = Serve(0, $"--backup-to={backup}", "--create-cluster");
        await node.UntilOutputAsync("has data: the timeline");
        await StopAsync(node);
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "backup", "restore", backup, $"--dir={folder}"]);
        await Serve(0, $"--backup-to={backup}").UntilOutputAsync("is the leader");
        Assert.Equal("otter", await RunAsync("get", "name"));

        await RunAsync("put", "after", "restore");
        await UntilExportSaysAsync(backup, "\"after\"");
    }

    [Fact]
    public async Task A_backup_whose_parent_is_missing_is_not_taken_for_an_empty_one()
    {
        var mount = Path.Combine(folder, "mount");
        var node = Serve(0, $"--backup-to={Path.Combine(mount, "backup")}");
        await node.UntilOutputAsync("cannot be read, and may have data");
        Assert.False(Directory.Exists(mount));
        Directory.CreateDirectory(mount);
        await node.UntilOutputAsync("is the leader");
    }

    [Fact]
    public async Task Another_id_does_not_start_empty_beside_a_stopped_store_until_that_is_moved_aside()
    {
        await WriteAndStopAsync();
        await RefusedAsync(Serve(1), "start with --id 1");
        await RefusedAsync(Serve(1, $"--peers=2=localhost:{port + 1}"), "start with --id 1");
        Directory.Move(Path.Combine(folder, "1"), Path.Combine(folder, "1.old"));
        await Serve(1).UntilOutputAsync("is the leader");
    }

    private static async Task RefusedAsync(LutraProcess node, string remedy)
    {
        await node.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.NotEqual(0, node.ExitCode);
        Assert.Contains(remedy, node.Output, StringComparison.Ordinal);
    }

    private static Task UntilExportSaysAsync(string backup, string text) => Poll.UntilAsync(
        async () => (await LutraProcess.RunAsync("backup", "export", backup)).Output.Contains(text, StringComparison.Ordinal));

    private static Task StopAsync(LutraProcess node)
    {
        node.EndInput();
        return node.ExitedAsync(TimeSpan.FromMinutes(2));
    }

    private async Task WriteAndStopAsync()
    {
        var node = Serve(0);
        await PutAsync(node);
        await StopAsync(node);
    }

    private async Task PutAsync(LutraProcess node)
    {
        await node.UntilOutputAsync("is the leader");
        await RunAsync("put", "name", "otter");
    }

    private async Task<string> RunAsync(params string[] command) =>
        (await LutraProcess.SucceedAsync([.. LutraProcess.Program, .. command, $"--endpoints=localhost:{port}", "--timeout=60"])).Trim();

    private string[] Arguments(int node) => ["serve", $"--id={node + 1}", $"--addr=localhost:{port + node}", $"--dir={folder}"];

    private LutraProcess Serve(int node, params string[] options) =>
        Track(LutraProcess.Start([.. Arguments(node), "--until-input-ends", .. options]));

    private LutraProcess Track(LutraProcess process)
    {
        processes.Add(process);
        return process;
    }
}
