using System.Text.Json;
using Lutra.Tls;
using Lutra.Tls.Tests;

namespace Lutra.Server.Tests.Doctor;

/// <summary>Peers that would bypass authentication.</summary>
public sealed class OpenPeerTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-peers-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("unverified", "unverified_peers")]
    [InlineData("same CA", "shared_peer_ca")]
    [InlineData("root of the clients' CA", "shared_peer_ca")]
    [InlineData("same CA with names", "")]
    [InlineData("own CA", "")]
    [InlineData("cleartext on loopback", "")]
    public async Task They_are_reported_while_authentication_is_enabled(string peers, string expected)
    {
        using var root = new TestIssuer("root");
        using var clients = new TestIssuer("clients", root);
        using var own = new TestIssuer("peers", root);
        var served = FilesOf(clients, "server");
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = $"{folder}/data",
            SegmentSizeBytes = 4 * 1024 * 1024,
            RequestTimeoutMillis = 60_000,
            BcryptCost = 4,
            ListenForPeers = true,
            PeerAddress = $"127.0.0.1:{LoopbackPorts.Next()}",
            PeerTls = peers switch
            {
                "unverified" => new() { Files = served, SkipVerification = true },
                "same CA" => new() { Files = served },
                "root of the clients' CA" => new() { Files = FilesOf(root, "peer") },
                "same CA with names" => new() { Files = served, AllowedCommonNames = ["server"] },
                "own CA" => new() { Files = FilesOf(own, "peer") },
                _ => null,
            },
        });
        await using var server = await LutraServer.StartAsync(node, new() { Address = "127.0.0.1:0", Tls = new() { Files = served } });
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = new ClientTlsOptions { Files = served }.Load() });
        http.BaseAddress = new Uri($"https://localhost:{server.Address.Port}");
        await node.Users.ChangeAsync(new AddUser("root", "pw"));
        await node.Users.ChangeAsync(new GrantRole("root", "root"));
        Assert.Equal("", await CodesAsync());

        await node.Users.ChangeAsync(new EnableAuth());
        http.DefaultRequestHeaders.Authorization = new("Bearer", await node.Users.LoginAsync("root", "pw"));
        Assert.Equal(expected, await CodesAsync());

        async Task<string> CodesAsync() => string.Join(
            ' ',
            JsonElement.Parse(await http.GetStringAsync("/doctor")).GetProperty("findings").EnumerateArray()
                .Select(finding => finding.GetProperty("code").GetString()).Intersect(["unverified_peers", "shared_peer_ca"]));
    }

    private TlsFiles FilesOf(TestIssuer ca, string name)
    {
        File.WriteAllText($"{folder}/{name}.ca", ca.Pem);
        return TestIssuer.Save(ca.Issue(name, name), $"{folder}/{name}") with { TrustedCaFile = $"{folder}/{name}.ca" };
    }
}
