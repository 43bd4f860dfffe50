using System.Security.Cryptography.X509Certificates;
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
    public async Task An_existing_CA_is_never_overwritten(string? deleted, string argument, string message)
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

    private string[] Contents() => [.. Directory.GetFiles(directory).Order(StringComparer.Ordinal).Select(File.ReadAllText)];

    private Task<CommandRun> InitAsync(string argument) => CommandRun.OfAsync(["cert", "init", argument, "--dir", directory]);
}
