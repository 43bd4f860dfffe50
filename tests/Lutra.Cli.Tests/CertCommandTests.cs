using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

public sealed class CertCommandTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-certs-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task A_wildcard_is_accepted_as_the_first_label()
    {
        Assert.Equal(2, (await InitAsync("1=db.*.example")).Exit);
        Assert.Equal(0, (await InitAsync("1=*.db.example")).Exit);
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(directory, "1.crt"));
        Assert.True(certificate.MatchesHostname("a.db.example"));
    }

    [Theory]
    [InlineData("ca.key", "1=db1", "ca.key is missing")]
    [InlineData("peer-ca.key", "1=db1", "peer-ca.key is missing")]
    [InlineData("ca.crt", "1=db1", "ca.crt is missing")]
    [InlineData(null, "ca=db1", "would overwrite")]
    [InlineData(null, "--client=peer-ca", "would overwrite")]
    [InlineData(null, "--client=1", "the certificate of a node")]
    [InlineData(null, "--client=1-peer", "the certificate of a node")]
    [InlineData(null, "client=db2", "would overwrite")]
    public async Task The_files_of_a_CA_or_another_holder_are_never_overwritten(string? deleted, string argument, string message)
    {
        await InitAsync("1=db1");
        if (deleted is not null)
            File.Delete(Path.Combine(directory, deleted));
        var before = Contents();

        var run = await InitAsync(argument);

        Assert.Equal(1, run.Exit);
        Assert.Contains(message, run.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Theory]
    [InlineData("--client alice", "alice")]
    [InlineData("3=db3", "3 3-peer 3.conf")]
    [InlineData("2=db2", "2 2-peer")]
    [InlineData("1=db1 2=db2", "1 1-peer 2 2-peer client")]
    [InlineData("", "1 1-peer 2 2-peer client")]
    public async Task A_second_run_writes_only_what_it_names_and_keeps_names_and_settings(string arguments, string expected)
    {
        await InitAsync("1=db1 2=db2");
        await File.AppendAllTextAsync(Path.Combine(directory, "2.conf"), "quota = 1GiB\n");
        var before = Contents();

        Assert.Equal(0, (await InitAsync(arguments)).Exit);

        var changed = Contents().Except(before).Select(file => file.Name is [.. var name, '.', _, _, _] ? name : file.Name);
        Assert.Equal(expected.Split(' '), changed.Distinct().Order(StringComparer.Ordinal));
        Assert.Contains("db1", HostNames.In(Path.Combine(directory, "1.crt"))!);
    }

    [Theory]
    [InlineData("", "client.crt")]
    [InlineData("--client alice", "alice.crt")]
    public async Task A_new_directory_without_named_nodes_is_for_localhost_and_demands_client_certificates(string arguments, string client)
    {
        await InitAsync(arguments);

        Assert.Contains("localhost", HostNames.In(Path.Combine(directory, "1.crt"))!);
        Assert.Contains("client-cert-auth = true", await File.ReadAllLinesAsync(Path.Combine(directory, "1.conf")));
        Assert.True(File.Exists(Path.Combine(directory, client)));
    }

    private (string Name, string Text)[] Contents() =>
        [.. Directory.GetFiles(directory).Order(StringComparer.Ordinal).Select(file => (Path.GetFileName(file), File.ReadAllText(file)))];

    private Task<CommandRun> InitAsync(string arguments) =>
        CommandRun.OfAsync(["cert", "init", .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--dir", directory]);
}
