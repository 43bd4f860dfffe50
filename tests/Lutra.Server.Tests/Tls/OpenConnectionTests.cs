using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Lutra.Client;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Tls;
using Lutra.Server.Transport.Tls;
using Lutra.Tls;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Tls;

/// <summary>Certificates that are revoked, expire or are renewed while their connections are open.</summary>
public sealed class OpenConnectionTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-open-").FullName;
    private readonly TestIssuer ca = new("ca");
    private readonly TestIssuer former = new("former");
    private readonly TlsFiles files;

    public OpenConnectionTests()
    {
        files = Save(ca.Issue("node", "node"), "node") with { RevocationListFile = $"{folder}/crl" };
        File.WriteAllText(files.TrustedCaFile!, ca.Pem + former.Pem);
        File.WriteAllBytes(files.RevocationListFile, ca.RevocationList());
    }

    public void Dispose()
    {
        ca.Dispose();
        former.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Only_connections_whose_certificate_has_lost_its_trust_are_closed()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await ServeAsync(node);
        using var lost = ca.Issue("lost");
        using var kept = await WatchAsync(server, ca.Issue("kept"));
        using var revoked = await WatchAsync(server, lost);
        using var orphaned = await WatchAsync(server, former.Issue("orphaned"));

        await File.WriteAllTextAsync(files.TrustedCaFile!, ca.Pem);
        Revoke(lost);
        await ClosedAsync(revoked);
        await ClosedAsync(orphaned);
        await node.PutAsync("a", "later");
        await Poll.UntilAsync(async () => (await kept.ReadLineAsync())!.Contains("later", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Connections_from_before_a_new_CA_are_reported_but_not_those_from_before_a_renewal()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await ServeAsync(node);
        using var watch = await WatchAsync(server, ca.Issue("client"));

        await ShowAsync(ca.Issue("node"));
        Assert.Equal(0, (await ReportAsync()).OldConnections);
        await ShowAsync(former.Issue("node"));
        Assert.True(await ReportAsync() is { OldConnections: 1, OldConnectionHosts: "127.0.0.1" });
        watch.Close();
        await Poll.UntilAsync(async () => (await ReportAsync()).OldConnections == 0);

        async Task<MemberReport> ReportAsync() =>
            await server.Check.Reports.CreateAsync(await node.StatusAsync(), isForRoot: true, CancellationToken.None);

        Task ShowAsync(X509Certificate2 certificate)
        {
            Save(certificate, "node");
            return Poll.UntilAsync(() => node.Lifecycle.ClientTls!.Current.Own!.TargetCertificate.Equals(certificate));
        }
    }

    [Fact]
    public async Task A_SPIFFE_certificate_logs_in_by_its_common_name_only_if_its_trust_domain_never_had_an_issuer()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        foreach (var change in (AuthChange[])[new AddUser("root", "secret"), new GrantRole("root", "root"), new EnableAuth()])
            await node.Users.ChangeAsync(change);
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0" });
        using var http = new HttpClient { DefaultRequestHeaders = { { "Authorization", "Basic cm9vdDpzZWNyZXQ=" } } };
        using var authenticator = new Authenticator(new() { CertificatesNameUsers = true });
        await PutAsync();

        // As after a recovery that has lost the issuers.
        await ApplyAsync("""{"issuers": [{"name": "lost", "url": "spiffe://lost.invalid"}]}""");
        Assert.Equal(LutraError.Denied, (await Assert.ThrowsAsync<LutraException>(PutAsync)).Error);
        await ApplyAsync("""{"users": [{"name": "root", "roles": ["root"]}]}""");
        await PutAsync();

        await ApplyAsync("""{"issuers": [{"name": "mesh", "url": "spiffe://example.org"}]}""");
        await ApplyAsync("""{"users": [{"name": "root", "roles": ["root"]}]}""");
        Assert.Equal(LutraError.Denied, (await Assert.ThrowsAsync<LutraException>(PutAsync)).Error);

        async Task ApplyAsync(string file)
        {
            using var body = new StringContent(file, null, "application/json");
            (await http.PutAsync(new Uri($"http://{server.Address}/auth/accounts?prune=true"), body)).EnsureSuccessStatusCode().Dispose();
        }

        async Task PutAsync()
        {
            var certificate = new CallerCertificate(PeerProof.Anybody)
            {
                ClientFault = null,
                User = "root",
                SpiffeId = "spiffe://example.org/web",
            };
            var credentials = RequestCredentials.OfHeader(default, certificate);
            var caller = await authenticator.AuthenticateAsync(node, null!, credentials, showsData: true, CancellationToken.None);
            await caller.PutAsync("a", "1");
        }
    }

    [Fact]
    public async Task Expiry_ends_the_trust_in_a_client_but_not_in_a_peer()
    {
        using var expired = ca.Issue("old", until: DateTimeOffset.UtcNow.AddHours(-1));
        var loaded = new LoadedCredentials(null, [ca.Certificate]);
        Assert.Null(new AcceptedCertificate(expired, [], loaded, () => loaded with { }).Check());
        var closed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        TrustMonitor.Add(new AcceptedCertificate(expired, [], loaded, () => loaded) { EndsAtExpiry = true }, closed.SetResult);
        Assert.Contains("expired", await closed.Task.WaitAsync(Patience), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_that_throws_closes_its_connection_and_later_ones_are_still_checked()
    {
        using var shown = ca.Issue("client");
        for (var connection = 0; connection < 2; connection++)
        {
            var closed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            TrustMonitor.Add(new(shown, [], new(null, [ca.Certificate]), () => throw new IOException("broken")), closed.SetResult);
            Assert.Equal("its certificate cannot be checked: broken", await closed.Task.WaitAsync(Patience));
        }
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_client_continues_with_its_renewed_certificate(LutraTransport transport)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await ServeAsync(node);
        using var old = ca.Issue("client");
        await using var client = new LutraClient(new LutraClientOptions
        {
            Endpoints = [new Uri($"https://localhost:{server.Address.Port}")],
            Transport = transport,
            Tls = new() { Files = Save(old, "client") },
            Timeout = Patience,
        });
        await client.PutAsync("a", "1");
        using var witness = await WatchAsync(server, old);
        var seen = client.WatchAsync(new(KeyRange.All, node.Revision)).SelectMany(batch => batch.Events).Take(2).ToListAsync();

        Save(ca.Issue("client"), "client");
        Revoke(old);
        await ClosedAsync(witness);
        await client.PutAsync("a", "2");
        Assert.Equal([1, 2], (await seen.AsTask().WaitAsync(Patience)).Select(change => change.Current.Version));
    }

    [Fact]
    public async Task A_client_of_an_intermediate_CA_is_served_on_every_connection()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await ServeAsync(node);
        using var middle = new TestIssuer("middle", ca);
        var own = Save(middle.Issue("client"), "client");
        await File.AppendAllTextAsync(own.CertificateFile!, "\n" + middle.Pem);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = new ClientTlsOptions { Files = own }.Load() });
        http.DefaultRequestHeaders.ConnectionClose = true;
        for (var connection = 0; connection < 4; connection++)
            Assert.True((await http.GetAsync($"https://localhost:{server.Address.Port}/keys")).IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("node", "CN=peer")]
    [InlineData("elsewhere", "CN=node")]
    public void Peers_see_the_peer_certificate_if_it_covers_the_shared_address(string host, string expected)
    {
        var options = new ServerTlsOptions { Files = files, Peers = new() { Files = Save(ca.Issue("peer", host), "peer") } };
        var tls = new ServerTls(options, OptionNames.Embedded, TimeProvider.System, _ => { });
        Assert.Equal(expected, tls.ForPeer(_ => { }).ServerCertificateContext!.TargetCertificate.Subject);
    }

    private static async Task ClosedAsync(StreamReader connection) =>
        Assert.True(await Record.ExceptionAsync(() => connection.ReadToEndAsync().WaitAsync(Patience)) is null or IOException);

    private async Task<StreamReader> WatchAsync(LutraServer server, X509Certificate2 certificate)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", server.Address.Port);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        var options = new ClientTlsOptions { Files = Save(certificate, "watcher") }.Load();
        options.TargetHost = "localhost";
        await stream.AuthenticateAsClientAsync(options);
        await stream.WriteAsync("GET /watch HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        var reader = new StreamReader(stream);
        Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync());
        return reader;
    }

    private Task<LutraServer> ServeAsync(LutraNode node) => LutraServer.StartAsync(
        node, new() { Address = "127.0.0.1:0", Tls = new ServerTlsOptions { Files = files, ClientCertificateRequired = true } });

    private TlsFiles Save(X509Certificate2 certificate, string name) =>
        TestIssuer.Save(certificate, $"{folder}/{name}") with { TrustedCaFile = $"{folder}/ca" };

    private void Revoke(X509Certificate2 certificate)
    {
        ca.Revoke(certificate);
        File.WriteAllBytes(files.RevocationListFile!, ca.RevocationList());
    }
}
