using Lutra.Client;
using Lutra.Server.Tests.Support;
using Lutra.Server.Tls;
using Lutra.Tls;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Client;

/// <summary>A real node with TLS that requires client certificates, with the client library over each transport.</summary>
public sealed class TlsTransportTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-tls-transports-").FullName;
    private readonly CertificateAuthority ours = CertificateAuthority.Create("ours", DateTimeOffset.UtcNow, Day);
    private readonly CertificateAuthority peers = CertificateAuthority.Create("peers", DateTimeOffset.UtcNow, Day);
    private ServedNode? node;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        node = new ServedNode(tls: new ServerTlsOptions
        {
            Files = Issue("server", ours, "127.0.0.1"),
            ClientCertificateRequired = true,
            Peers = new PeerTlsOptions { Files = Issue("node", peers, "127.0.0.1") },
        });
        await node.StartAsync(Path.Combine(folder, "node"));
        await node.Node.WaitUntilReadyAsync(Stop);
    }

    public async ValueTask DisposeAsync()
    {
        await node!.DisposeAsync();
        ours.Dispose();
        peers.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_client_with_a_certificate_of_the_client_ca_is_served(LutraTransport transport)
    {
        await using var client = Client(transport, Issue("client", ours));
        await using var watch = client.WatchAsync(new WatchOperation(KeyRange.All), Stop).GetAsyncEnumerator(Stop);
        Assert.True(await watch.MoveNextAsync());
        var put = await client.PutAsync("a", "1", cancellationToken: Stop);
        Assert.Equal("1", (await client.GetAsync("a", cancellationToken: Stop))!.Text());
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal(put.Revision, watch.Current.Events.Single().Current.ModRevision);
        Assert.Equal("1", (await client.StatusAsync(Stop)).Label);
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task N03_without_a_client_certificate_everything_is_denied(LutraTransport transport)
    {
        // The server trusts the peers' CA, so the connection succeeds and its requests are refused.
        foreach (var shown in (TlsFiles?[])[null, Issue("peer", peers)])
        {
            await using var stranger = Client(transport, shown);
            Assert.Equal(LutraError.Denied, await ErrorOfAsync(stranger.GetAsync("a", cancellationToken: Stop).AsTask()));
            Assert.Equal(LutraError.Denied, await ErrorOfAsync(stranger.PutAsync("a", "2", cancellationToken: Stop).AsTask()));
            await using var watch = stranger.WatchAsync(new WatchOperation(KeyRange.All), Stop).GetAsyncEnumerator(Stop);
            Assert.Equal(LutraError.Denied, await ErrorOfAsync(watch.MoveNextAsync().AsTask()));
        }

        await using var client = Client(transport, Issue("client", ours));
        Assert.Null(await client.GetAsync("a", cancellationToken: Stop));
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_certificate_that_the_server_rejects_is_reported_as_such(LutraTransport transport)
    {
        using var unknown = CertificateAuthority.Create("unknown", DateTimeOffset.UtcNow, Day);
        var shown = Issue("stranger", unknown);
        await using var stranger = Client(transport, shown, connectTimeout: TimeSpan.FromSeconds(1));
        var failure = await Assert.ThrowsAsync<LutraException>(() => stranger.GetAsync("a", cancellationToken: Stop).AsTask());
        Assert.Equal(LutraError.Unavailable, failure.Error);
        Assert.Contains("rejected the client certificate", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejection_says_that_the_certificate_has_expired_and_that_its_renewal_cannot_be_loaded()
    {
        using var issuer = new TestIssuer("unknown");
        using var expired = issuer.Issue("client", until: DateTimeOffset.UtcNow.AddHours(-1));
        var shown = TestIssuer.Save(expired, Path.Combine(folder, "client"));
        await using var client = Client(LutraTransport.Grpc, shown, connectTimeout: TimeSpan.Zero);
        File.Copy(Issue("renewed", ours).CertificateFile!, shown.CertificateFile!, overwrite: true);

        var message = await Poll.ValueAsync(
            async () => (await Assert.ThrowsAsync<LutraException>(() => client.GetAsync("a", cancellationToken: Stop).AsTask())).Message,
            message => message.Contains("Its changed files cannot be used", StringComparison.Ordinal));
        Assert.Contains("rejected the client certificate, which expired at", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_expired_server_certificate_is_to_be_renewed_and_not_to_be_trusted()
    {
        using var issuer = new TestIssuer("expired");
        using var expired = issuer.Issue("server", alias: "server", until: DateTimeOffset.UtcNow.AddHours(-1));
        await File.WriteAllTextAsync(Path.Combine(folder, "server.ca"), issuer.Pem + ours.CertificatePem, Stop);
        TestIssuer.Save(expired, Path.Combine(folder, "server"));

        var message = await Poll.ValueAsync(FailureOfNewClientAsync, message => message.Contains("not trusted", StringComparison.Ordinal));
        Assert.EndsWith("renew the server's certificate).", message, StringComparison.Ordinal);

        async Task<string> FailureOfNewClientAsync()
        {
            await using var client = Client(LutraTransport.Rest, Issue("client", ours), connectTimeout: TimeSpan.Zero);
            return (await Record.ExceptionAsync(() => client.GetAsync("a", cancellationToken: Stop).AsTask()))?.Message ?? "";
        }
    }

    private LutraClient Client(LutraTransport transport, TlsFiles? shown, TimeSpan? connectTimeout = null) => new(new LutraClientOptions
    {
        Transport = transport,
        Endpoints = [new Uri($"https://{node!.Address}")],
        Tls = new ClientTlsOptions { Files = new TlsFiles(shown?.CertificateFile, shown?.KeyFile, Path.Combine(folder, "server.ca")) },
        Timeout = TimeSpan.FromMinutes(2),
        AttemptTimeout = TimeSpan.FromMinutes(1),
        ConnectTimeout = connectTimeout,
    });

    private TlsFiles Issue(string name, CertificateAuthority by, params string[] hosts)
    {
        var (certificate, key) = by.Issue(name, hosts, isServer: hosts.Length > 0, isClient: true, DateTimeOffset.UtcNow, Day);
        var path = Path.Combine(folder, name);
        File.WriteAllText($"{path}.crt", certificate);
        File.WriteAllText($"{path}.key", key);
        File.WriteAllText($"{path}.ca", by.CertificatePem);
        return new TlsFiles($"{path}.crt", $"{path}.key", $"{path}.ca");
    }

    private static async Task<LutraError> ErrorOfAsync(Task call) => (await Assert.ThrowsAsync<LutraException>(() => call)).Error;
}
