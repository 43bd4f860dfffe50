using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;
using Lutra.Server.Tests.Support;
using Lutra.Tls;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Tls;

/// <summary>The other side presents a certificate whose issuer, OCSP responder and revocation list are at a listener of the test.</summary>
public sealed class DownloadTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-download-");
    private readonly TcpListener downloads = new(IPAddress.Loopback, 0), listener = new(IPAddress.Loopback, 0);
    private readonly TlsFiles own, foreign;

    public DownloadTests()
    {
        downloads.Start();
        listener.Start();
        using TestIssuer trusted = new("trusted"), unknown = new("unknown");
        using var ours = trusted.Issue("own");
        using var theirs = unknown.Issue("foreign", issuerUrl: $"http://{downloads.LocalEndpoint}/ca");
        own = TestIssuer.Save(ours, Path.Combine(directory.FullName, "own")) with { TrustedCaFile = Path.Combine(directory.FullName, "ca") };
        foreign = TestIssuer.Save(theirs, Path.Combine(directory.FullName, "foreign"));
        File.WriteAllText(own.TrustedCaFile, trusted.Pem);
    }

    private PeerTls Peers => PeerTls.Open(new() { Files = own }, TimeProvider.System, _ => { });

    private ClientTlsOptions ForeignClient => new() { Files = foreign, SkipVerification = true };

    private SslServerAuthenticationOptions ForeignServer => new() { ServerCertificateContext = ForeignClient.Load().ClientCertificateContext };

    private int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public void Dispose()
    {
        downloads.Dispose();
        listener.Dispose();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_server_downloads_nothing()
    {
        await using var server = await RunningServer.StartAsync(options => options with { Tls = new() { Files = own } });
        await FailToCallAsync(server.Port, ForeignClient);
        Assert.False(downloads.Pending());
    }

    [Fact]
    public async Task A_peer_listener_downloads_nothing()
    {
        PeerProof? proof = null;
        await Task.WhenAll(AcceptAsync(Peers.Answer(judged => proof = judged)), DialAsync(ForeignClient.Load()));
        Assert.Contains("no trusted CA issued it", proof?.Fault, StringComparison.Ordinal);
        Assert.False(downloads.Pending());
    }

    [Fact]
    public async Task A_dialling_peer_downloads_nothing()
    {
        var failures = await Task.WhenAll(DialAsync(Peers.Dial("localhost")), AcceptAsync(ForeignServer));
        Assert.IsType<AuthenticationException>(failures[0]);
        Assert.False(downloads.Pending());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_downloads_nothing(bool hasSettings)
    {
        await Task.WhenAll(AcceptAsync(ForeignServer), FailToCallAsync(Port, hasSettings ? new() { Files = own } : null));
        Assert.False(downloads.Pending());
    }

    private static async Task FailToCallAsync(int port, ClientTlsOptions? tls)
    {
        using var channel = new GrpcChannel(new Uri($"https://localhost:{port}"), tls);
        var failure = await Assert.ThrowsAsync<GrpcException>(async () => await channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, default));
        Assert.False(failure.IsAnswer);
    }

    private async Task<Exception?> AcceptAsync(SslServerAuthenticationOptions options)
    {
        using var socket = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(socket.GetStream());
        return await Record.ExceptionAsync(() => stream.AuthenticateAsServerAsync(options));
    }

    private async Task<Exception?> DialAsync(SslClientAuthenticationOptions options)
    {
        await using var stream = new SslStream(new NetworkStream(await RawHttp.DialAsync(Port), ownsSocket: true));
        return await Record.ExceptionAsync(async () =>
        {
            await stream.AuthenticateAsClientAsync(options);
            await stream.CopyToAsync(Stream.Null);
        });
    }
}
