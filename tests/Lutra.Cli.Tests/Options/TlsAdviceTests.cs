using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Tests.BadInput;
using Lutra.Client;
using Lutra.Server;
using Lutra.Tls;

namespace Lutra.Cli.Tests.Options;

/// <summary>The server's certificate is its own CA, which the system does not trust, and it requires client certificates.</summary>
public sealed class TlsAdviceTests : IAsyncLifetime
{
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-tls-advice-").FullName;
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";
    private LutraNode node = null!;
    private LutraServer server = null!;

    private string Pem => Path.Combine(directory, "server.pem");

    public async ValueTask InitializeAsync()
    {
        new AutoTls(Pem, address, 1).Write(DateTimeOffset.UtcNow);
        node = await LutraNode.StartInMemoryAsync();
        server = await LutraServer.StartAsync(
            node, new() { Address = address, Tls = new() { Files = new TlsFiles(Pem, Pem, Pem), ClientCertificateRequired = true } });
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await node.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_library_user_is_told_the_property_of_the_CA(LutraTransport transport)
    {
        await using var client = new LutraClient(new()
        {
            Endpoints = [new Uri($"https://{address}")],
            Transport = transport,
            Timeout = TimeSpan.FromSeconds(60),
            ConnectTimeout = TimeSpan.Zero,
        });

        var refused = await Assert.ThrowsAsync<LutraException>(() => client.GetAsync("key").AsTask());

        Assert.Contains("is not trusted", refused.Message, StringComparison.Ordinal);
        Assert.Contains("trusted CA with ClientTlsOptions.Files.TrustedCaFile", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_of_the_command_line_is_told_the_flag_of_the_CA()
    {
        var run = await CommandRun.OfAsync(["get", "key", "--endpoints", $"https://{address}"]);
        Assert.Contains("trusted CA with --cacert", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://", "trusted CA with --cacert")]
    [InlineData("", "use https://")]
    public async Task Doctor_gives_the_same_advice(string scheme, string advice)
    {
        var run = await CommandRun.OfAsync(["doctor", "--endpoints", scheme + address, "--timeout", "50"]);
        Assert.Contains(advice, run.Errors, StringComparison.Ordinal);
        Assert.Equal(5, run.Exit);
    }

    [Fact]
    public async Task An_embedded_server_names_its_own_property()
    {
        var run = await CommandRun.OfAsync(
            ["get", "key", "--endpoints", address, "--cacert", Pem, "--transport", "rest", "--timeout", "60"]);
        Assert.Contains("a CA in ServerTlsOptions.Files.TrustedCaFile", run.Errors, StringComparison.Ordinal);
    }
}
