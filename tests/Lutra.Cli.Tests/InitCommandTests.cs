using System.Diagnostics;
using Lutra.Abstractions;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>The files of <c>lutra init</c>. <c>ClusterLifeTests</c> runs a cluster from them.</summary>
public sealed class InitCommandTests : IDisposable
{
    private readonly ClusterDirectory cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_machine_gets_its_own_keys_and_no_others()
    {
        await InitAsync("db1", "db2");

        var files = Contents().ToLookup(file => file.Name.StartsWith("db1/", StringComparison.Ordinal));
        Assert.Equal(
            ["ca.crt", "peer-ca.crt", "peer.crt", "peer.key", "root-password", "server.crt", "server.key", "lutra.conf"],
            files[true].Select(file => Path.GetFileName(file.Name)));
        Assert.DoesNotContain(files[true], own => own.Name.EndsWith(".key", StringComparison.Ordinal)
            && files[false].Any(other => other.Text == own.Text));
        if (OperatingSystem.IsWindows())
            return;
        foreach (var secret in (string[])["", "root-password", "ca.key", "db1/credentials/root-password", "db1/credentials/peer.key"])
            Assert.False(File.GetUnixFileMode(In(secret)).HasFlag(UnixFileMode.GroupRead), secret);
    }

    [Theory]
    [InlineData("db1", "db1:2379", "[::]:2379")]
    [InlineData("DB1,lutra.example", "db1:2379", "[::]:2379")]
    [InlineData("10.0.0.1", "10.0.0.1:2379", "0.0.0.0:2379")]
    [InlineData("[fd00::1]", "[fd00::1]:2379", "[::]:2379")]
    public async Task A_node_accepts_its_settings(string host, string address, string listen)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows() && address[0] == '[', "The name of a directory cannot have a colon.");
        var folder = In(HostAndPort.Parse(address).Host);
        await InitAsync(host, "db2", "--config-dir", folder, "--backup-to", "/mnt/a #b");

        List<string> errors = [];
        var file = OptionFile.Read(Path.Combine(folder, "lutra.conf"), ServeOptions.Names, errors);
        var options = ServeOptions.From(new OptionSource(new Dictionary<string, string>(), _ => null, file, errors), errors);

        Assert.Empty(errors);
        Assert.Equal((address, listen), (options.Node.Address, options.Api.Address));
        Assert.Equal($"1={address},2=db2:2379", file!.Find("peers")!.Text);
        Assert.Equal("/mnt/a #b/lutra/prod", file.Find("backup-to")!.Text);
        Assert.False(options.Tls.Server!.ClientCertificateRequired);
    }

    [Fact]
    public async Task A_renewal_changes_only_certificates_and_keeps_their_names()
    {
        await InitAsync("db1,lutra.example", "db2");
        await File.AppendAllTextAsync(In("db1/lutra.conf"), "# Mine.\nleader_priority = 5 # Near the clients.\n");
        var before = Contents();

        await InitAsync();

        string[] renewed = ["peer.crt", "peer.key", "server.crt", "server.key"];
        Assert.Equal([.. renewed, .. renewed], Contents().Except(before).Select(file => Path.GetFileName(file.Name)));
        Assert.Contains("lutra.example", HostNames.In(In("db1/credentials/server.crt"))!);
    }

    [Fact]
    public async Task A_new_machine_gets_the_next_id_and_the_settings_of_the_cluster_and_the_others_stay_as_they_are()
    {
        await InitAsync("db1", "db2", "db3", "--backup-to", "s3://bucket/prefix");
        await File.AppendAllTextAsync(In("db1/lutra.conf"), "backup-retention = 30d\n");
        var before = Contents();

        var run = await InitAsync("db4");

        Assert.Equal(["env"], before.Except(Contents()).Select(file => file.Name));
        Assert.Superset(
            new HashSet<string> { "id = 4", "addr = db4:2379", "backup-to = s3://bucket/prefix", "backup-retention = 30d" },
            File.ReadLines(In("db4/lutra.conf")).ToHashSet());
        Assert.Contains("lutra member add db4:2379 --id 4", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_machine_gets_the_names_that_all_others_share_and_their_period_which_renewals_keep()
    {
        await InitAsync("db1,lutra.example,10.0.0.1", "db2,lutra.example", "--days=90");

        await InitAsync("db3");
        await InitAsync();

        Assert.Equal(["db3", "lutra.example"], HostNames.In(In("db3/credentials/server.crt"))!.Except(HostNames.Loopback));
        foreach (var file in (string[])["db1/credentials/server.crt", "db3/credentials/server.crt", "db3/credentials/peer.crt"])
            Assert.InRange((cluster.Certificate(file).NotAfter.ToUniversalTime() - DateTime.UtcNow).TotalDays, 89, 91);
    }

    [Fact]
    public async Task A_backup_that_is_named_with_one_machine_is_for_all()
    {
        await InitAsync("db1", "db2");
        var before = Contents();

        var run = await InitAsync("db3", "--backup-to=/mnt/backup");

        Assert.Equal(["db1/lutra.conf", "db2/lutra.conf", "env"], before.Except(Contents()).Select(file => file.Name));
        Assert.Contains("backup-to = /mnt/backup/lutra/prod", File.ReadLines(In("db2/lutra.conf")));
        Assert.Contains("node 2, changed settings", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/mnt/nas/", "/mnt/nas/lutra/prod")]
    [InlineData("/mnt/backup/lutra", "/mnt/backup/lutra/lutra/prod")]
    [InlineData("/mnt/backup/lutra/test", "/mnt/backup/lutra/test")]
    public async Task A_new_backup_lies_two_levels_below_any_mount_point(string given, string written)
    {
        Assert.Contains($"create {written} on it", (await InitAsync("db1", $"--backup-to={given}")).Output, StringComparison.Ordinal);
        await InitAsync($"--backup-to={given}");
        Assert.Contains($"backup-to = {written}", File.ReadLines(In("db1/lutra.conf")));
    }

    [Fact]
    public async Task An_existing_backup_stays_where_it_is()
    {
        await InitAsync("db1", "--backup-to=/mnt/backup");
        cluster.Write("db1/lutra.conf", (await File.ReadAllTextAsync(In("db1/lutra.conf"))).Replace("/lutra/prod", ""));

        await InitAsync("db1", "db2", "--backup-to=/mnt/backup/");

        Assert.All(["db1", "db2"], host => Assert.Contains("backup-to = /mnt/backup", File.ReadLines(In($"{host}/lutra.conf"))));
    }

    [Fact]
    public async Task A_new_machine_gets_the_key_of_the_backup_if_it_is_here_and_otherwise_the_output_names_it()
    {
        await InitAsync("db1", "--backup-to=/mnt/backup");
        await File.AppendAllTextAsync(In("db1/lutra.conf"), "backup-key-file = /etc/lutra/credentials/backup.key\n");
        Assert.Contains("db2 still needs /etc/lutra/credentials/backup.key", (await InitAsync("db2")).Output, StringComparison.Ordinal);

        cluster.Write("db1/credentials/backup.key", "secret");

        Assert.DoesNotContain("still needs", (await InitAsync("db3")).Output, StringComparison.Ordinal);
        Assert.Equal("secret", await File.ReadAllTextAsync(In("db3/credentials/backup.key")));
    }

    [Fact]
    public async Task Only_new_CAs_get_a_warning_that_they_are_for_a_new_cluster()
    {
        Assert.Contains(Manual.ReplacingAll, (await InitAsync("db1")).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("new cluster", (await InitAsync("db2")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "*")]
    [InlineData("server-ca.crt", "*")]
    [InlineData("Program.cs", "*.key")]
    [InlineData(".gitignore", "mine")]
    public async Task Git_ignores_a_new_directory_but_not_the_other_files_of_a_project(string? existing, string pattern)
    {
        if (existing is not null)
            cluster.Write(existing, "mine");

        await InitAsync("db1");

        Assert.Equal(pattern, File.ReadLines(In(".gitignore")).First());
    }

    [Fact]
    public async Task The_script_finds_the_files_of_a_directory_that_was_moved()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It needs bash.");
        await InitAsync("db1");
        var moved = Path.Combine(cluster.Parent, "it's moved");
        Directory.Move(In(""), moved);

        string[] arguments = ["-euc", """. "it's moved/env"; echo "$LUTRA_CACERT $LUTRA_USER" """];
        using var bash = Process.Start(new ProcessStartInfo("bash", arguments)
        {
            WorkingDirectory = cluster.Parent,
            RedirectStandardOutput = true,
        })!;

        var password = await File.ReadAllTextAsync($"{moved}/root-password");
        Assert.Equal($"{moved}/ca.crt root:{password}", await bash.StandardOutput.ReadToEndAsync());
    }

    [Fact]
    public async Task A_deleted_machine_leaves_the_peers_and_the_endpoints()
    {
        await InitAsync("db1", "db2", "db3");
        Directory.Delete(In("db2"), recursive: true);

        await InitAsync();

        Assert.Contains("peers = 1=db1:2379,3=db3:2379", File.ReadLines(In("db1/lutra.conf")));
        Assert.Contains("export LUTRA_ENDPOINTS='https://db1:2379,https://db3:2379'", File.ReadLines(In("env")));
    }

    [Theory]
    [InlineData("root-password")]
    [InlineData("ca.key")]
    [InlineData("peer-ca.crt", "peer-ca.key")]
    public async Task A_missing_secret_is_not_made_anew(params string[] deleted)
    {
        await InitAsync("db1");
        Array.ForEach(deleted, name => File.Delete(In(name)));
        var before = Contents();

        var run = await RunAsync("db2");

        Assert.Equal(1, run.Exit);
        Assert.Contains($"{deleted[0]} is missing", run.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Fact]
    public async Task An_expired_CA_renews_nothing()
    {
        await InitAsync("db1");
        using var expired = Lutra.Tls.CertificateAuthority.Create("Lutra CA", DateTimeOffset.UtcNow.AddDays(-9), TimeSpan.FromDays(1));
        await File.WriteAllTextAsync(In("ca.crt"), expired.CertificatePem);
        await File.WriteAllTextAsync(In("ca.key"), expired.KeyPem);
        var before = Contents();
        var run = await RunAsync();
        Assert.Equal(1, run.Exit);
        Assert.Contains("ca.crt has expired", run.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Fact]
    public async Task Hosts_that_are_joined_by_commas_get_a_warning() =>
        Assert.Contains("A cluster of one machine", (await InitAsync("db1,db2,db3")).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("There is no cluster")]
    [InlineData("named twice", "db1", "DB1")]
    [InlineData("without an id or a port", "1=db1")]
    [InlineData("without an id or a port", "db1:2379")]
    [InlineData("is invalid", "*.example")]
    [InlineData("is invalid", "0.0.0.0")]
    [InlineData("is invalid", "3")]
    [InlineData("is invalid", "../db1")]
    [InlineData("a full path", "db1", "--backup-to=backup")]
    [InlineData("a directory or s3://", "db1", "--backup-to=ftp://host/path")]
    [InlineData("must be begin, switch or finish", "--rotate=1")]
    [InlineData("cannot be combined", "db1", "--rotate=begin")]
    [InlineData("issues no certificates", "--days=5", "--rotate=begin")]
    [InlineData("control characters", "db1", "--backup-to=/mnt\nconsole = false")]
    public async Task A_mistake_is_explained_and_writes_nothing(string message, params string[] arguments)
    {
        var run = await RunAsync(arguments);

        Assert.Equal(2, run.Exit);
        Assert.Contains(message, run.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(cluster.Parent));
    }

    private string In(string name) => cluster.In(name);

    private (string Name, string Text)[] Contents() => cluster.Contents();

    private Task<CommandRun> RunAsync(params string[] arguments) => cluster.RunAsync(arguments);

    private Task<CommandRun> InitAsync(params string[] arguments) => cluster.InitAsync(arguments);
}
