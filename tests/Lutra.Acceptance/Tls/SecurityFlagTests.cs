using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Google.Protobuf;
using Lutra.Acceptance.Processes;
using Lutra.Client.Grpc;
using Lutra.Tls;
using Lutra.Tls.Tests;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Tls;

/// <summary>Starts etcd and <c>lutra etcd</c> with the same security flags. Both must admit the same callers.</summary>
public sealed class SecurityFlagTests : IDisposable
{
    // @ stands for the directory of the certificates.
    private const string Server = "--cert-file=@root.crt --key-file=@root.key ";
    private const string Peer = "--peer-cert-file=@root.crt --peer-key-file=@root.key --peer-trusted-ca-file=@ca.crt ";
    private const string Verified = Server + Peer + "--trusted-ca-file=@ca.crt ";
    private const string Trusted = "root other revoked";
    private const string Everyone = "anonymous foreign " + Trusted;

    private readonly ProcessFolder folder = new();

    public SecurityFlagTests()
    {
        using TestIssuer trusted = new("trusted"), foreign = new("foreign");
        foreach (var name in Everyone.Split(' ')[1..])
        {
            using var certificate = (name == "foreign" ? foreign : trusted).Issue(name, alias: $"{name}.test");
            TestIssuer.Save(certificate, PathOf(name));
            if (name == "revoked")
                trusted.Revoke(certificate);
        }

        File.WriteAllText(PathOf("ca.crt"), trusted.Pem);
        File.WriteAllBytes(PathOf("ca.crl"), trusted.RevocationList());
    }

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData("--auto-tls --peer-auto-tls", Everyone, Everyone, "aes128")]
    [InlineData(Server + Peer + "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", Everyone, Trusted, "")]
    [InlineData(Verified + "--auth-token=jwt,priv-key=@root.key,sign-method=HS256", Trusted, Trusted, "aes128 jwt")]
    [InlineData(Verified + "--client-cert-auth=false --peer-client-cert-auth=false --peer-cert-allowed-cn=root", Trusted, "root", "aes128")]
    [InlineData(Verified + "--client-cert-auth --peer-client-cert-auth --client-crl-file=@ca.crl --peer-crl-file=@ca.crl", "root other", "root other", "aes128 user")]
    [InlineData(Verified + "--client-cert-allowed-hostname=root.test --peer-cert-allowed-hostname=other.test", "root", "other", "aes128")]
    public async Task Flags_have_the_same_effect_as_in_etcd(string flags, string clients, string peers, string features)
    {
        Tools.Require("etcd");
        var effects = await Task.WhenAll(EffectAsync(["etcd"], flags), EffectAsync([.. LutraProcess.Program, "etcd"], flags));
        Assert.Equal((clients, peers, features), effects[0]);
        Assert.Equal(effects[0], effects[1]);
    }

    private string PathOf(string name) => Path.Combine(folder.Path, name);

    private ClientTlsOptions As(string name) => new()
    {
        Files = name == "anonymous" ? new(null, null, null) : new(PathOf($"{name}.crt"), PathOf($"{name}.key"), null),
        SkipVerification = true,
    };

    private async Task<(string Clients, string Peers, string Features)> EffectAsync(string[] program, string flags)
    {
        var (client, peer) = ($"https://127.0.0.1:{LoopbackPorts.Next()}", $"https://127.0.0.1:{LoopbackPorts.Next()}");
        var process = folder.Add(LutraProcess.Run(
        [
            .. program, $"--data-dir={PathOf($"data{folder.Started.Count}")}", "--bcrypt-cost=4", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}",
            .. flags.Split(' ').Select(flag => flag.Replace("@", $"{folder.Path}/", StringComparison.Ordinal)),
        ]));
        var timeout = Task.Delay(TimeSpan.FromMinutes(3));
        while (await GetAsync($"{client}/health", As("root").Load()) != HttpStatusCode.OK)
        {
            Assert.False(process.HasExited || timeout.IsCompleted, process.Output);
            await Task.Delay(50);
        }

        List<string> clients = [], peers = [], features = [];
        foreach (var name in Everyone.Split(' '))
        {
            if (await GetAsync($"{client}/version", As(name).Load()) == HttpStatusCode.OK)
                clients.Add(name);

            // The peer protocols differ, so any response counts.
            if (await GetAsync($"{peer}/version", As(name).Load()) is not null)
                peers.Add(name);
        }

        if (await GetAsync($"{client}/version", OnlyAes128()) is not null)
            features.Add("aes128");
        await ProbeUsersAsync(client, features);
        return (string.Join(' ', clients), string.Join(' ', peers), string.Join(' ', features));
    }

    [SuppressMessage("Security", "CA5398", Justification = "Only TLS 1.2 has a choice of cipher suites.")]
    private SslClientAuthenticationOptions OnlyAes128()
    {
        var options = As("root").Load();
        options.EnabledSslProtocols = SslProtocols.Tls12;
        if (OperatingSystem.IsLinux())
            options.CipherSuitesPolicy = new([TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]);
        return options;
    }

    /// <summary>Adds "jwt" if tokens are JWTs, and "user" if a certificate authenticates the user that it names.</summary>
    private async Task ProbeUsersAsync(string url, List<string> features)
    {
        using var channel = new GrpcChannel(new Uri(url), As("root"));
        await CallAsync("UserAdd", new V3.AuthUserAddRequest { Name = "root", Password = "secret" });
        await CallAsync("UserGrantRole", new V3.AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await CallAsync("AuthEnable", new V3.AuthEnableRequest());
        if ((await CallAsync("Authenticate", new V3.AuthenticateRequest { Name = "root", Password = "secret" })).Token.Split('.').Length == 3)
            features.Add("jwt");
        if (await Record.ExceptionAsync(() => CallAsync("AuthDisable", new V3.AuthDisableRequest())) is null)
            features.Add("user");

        // The other responses have only the header of this one.
        Task<V3.AuthenticateResponse> CallAsync(string method, IMessage request) =>
            channel.CallAsync($"etcdserverpb.Auth/{method}", request, V3.AuthenticateResponse.Parser, CancellationToken.None).AsTask();
    }

    private static async Task<HttpStatusCode?> GetAsync(string url, SslClientAuthenticationOptions tls)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = tls });
        try
        {
            using var response = await http.GetAsync(url);
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
