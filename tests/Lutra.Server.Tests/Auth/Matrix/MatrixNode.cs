using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Server.Tests.Auth.Workloads;
using Lutra.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Server.Tests.Auth.Matrix;

public enum Listener
{
    Tls,
    MutualTls,
    Cleartext,
    UnixSocket,
    Metrics,
    Peer,
}

/// <summary>A node with every kind of listener and an access log, and the credentials of every <see cref="MatrixCaller"/>.</summary>
public sealed class MatrixNode : IAsyncLifetime
{
    private readonly string folder = SocketFolder.Create("lutra-matrix-");
    private readonly CertificateAuthority authority = CertificateAuthority.Create("clients", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
    private readonly int[] ports = [.. Enum.GetValues<Listener>().Select(_ => LoopbackPorts.Next())];
    private FakeIssuer issuer = null!;
    private int names;

    internal LutraNode Node { get; private set; } = null!;

    internal LutraServer[] Servers { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        Node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            Address = At(Listener.Peer),
            ListenForPeers = true,
            BcryptCost = 4,
            SegmentSizeBytes = 4 << 20,
            RequestTimeoutMillis = 120_000,
            AccessLog = $"{folder}/access.log",
        });
        await AuthNode.AddAccountsAsync(Node);
        await Node.PutAsync("m/elected/1", "leader");
        issuer = await FakeIssuer.StartAsync(TimeProvider.System);
        var ci = new Issuer("ci", new(issuer.Url, "lutra"), [Bind("reader", "reading"), Bind("root", "root")]);
        var mesh = new Issuer(
            "mesh", new("spiffe://mesh.test"), [Bind("spiffe://mesh.test/root", "root"), Bind("spiffe://mesh.test/writer", "writing")]);
        await Node.Host.Users.ReplaceAsync(new(Node.Auth.Revision, [], [], [("ci", ci), ("mesh", mesh)]), Caller.Inside, default);

        var (certificate, key) = authority.Issue("node", ["127.0.0.1"], true, false, DateTimeOffset.UtcNow, TimeSpan.FromHours(2));
        var files = new TlsFiles(Save("crt", certificate), Save("key", key), Save("ca", authority.CertificatePem));
        Directory.CreateDirectory($"{folder}/_framework");
        var mutual = new LutraServerOptions
        {
            Address = At(Listener.MutualTls),
            Tls = new() { Files = files, ClientCertificateRequired = true },
            Auth = new() { CertificatesNameUsers = true },
            LabDirectory = Path.GetDirectoryName(Save("index.html", "")),
            Logging = NullLoggerFactory.Instance,
        };
        var others = mutual with
        {
            Address = At(Listener.Tls),
            Tls = new() { Files = files },
            MoreAddresses = [$"http://{At(Listener.Cleartext)}"],
            MetricsAddresses = [At(Listener.Metrics)],
            Sockets = [new HttpUrl(false, $"{folder}/socket") { IsSocket = true }],
        };
        Servers = [await LutraServer.StartAsync(Node, mutual), await LutraServer.StartAsync(Node, others)];

        static Binding Bind(string subject, string role) => new(BindingKind.Subject, subject, [role]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in (IAsyncDisposable[])[.. Servers, Node, issuer])
            await part.DisposeAsync();
        authority.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>A new name under <c>m/</c>.</summary>
    internal string Name() => $"m/{++names}";

    internal async Task<HttpClient> ConnectAsync(Listener listener, MatrixCaller caller)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = CertificateTrust.Policy([X509Certificate2.CreateFromPem(authority.CertificatePem)]);
        if (caller.HasCertificate)
            handler.SslOptions.ClientCertificateContext = SslStreamCertificateContext.Create(CertificateOf(caller), null, offline: true);
        if (listener == Listener.UnixSocket)
        {
            handler.ConnectCallback = async (_, stop) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{folder}/socket"), stop);
                return new NetworkStream(socket, ownsSocket: true);
            };
        }

        var http = new HttpClient(handler) { BaseAddress = new($"{(listener <= Listener.MutualTls ? "https" : "http")}://{At(listener)}") };
        if (listener is Listener.Metrics or Listener.Peer)
            http.DefaultRequestHeaders.Add("Lutra-Test", "openapi.json describes the listeners for clients");
        http.DefaultRequestHeaders.Authorization = caller switch
        {
            ("token", "bad") => new("Bearer", "abcdefghijklmnop.1"),
            ("token", var name) => new("Bearer", await Node.Users.LoginAsync(name, AuthNode.Password)),
            ("password", var name) => new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{AuthNode.Password}"))),
            ("workload_token", "bad") => new("Bearer", issuer.Token("""{"sub":"root","aud":"other"}""")),
            ("workload_token", "expired") => new("Bearer", issuer.Token("""{"sub":"root","exp":1000}""")),
            ("workload_token", var name) => new("Bearer", issuer.Token($$"""{"sub":"{{name}}"}""")),
            _ => null,
        };
        if (caller.Name == "expired")
            await Node.Users.ChangeAsync(new SetPassword("expired", AuthNode.Password));
        return http;
    }

    /// <summary>The bad one is root's, but signed by itself.</summary>
    private X509Certificate2 CertificateOf(MatrixCaller caller)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (from, until) = (DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddHours(2));
        var request = new CertificateRequest($"CN={(caller.Name == "bad" ? "root" : caller.Name)}", key, HashAlgorithmName.SHA256);
        if (caller.Name == "bad")
            return request.CreateSelfSigned(from, until);
        if (caller.Kind == "spiffe")
        {
            var alternatives = new SubjectAlternativeNameBuilder();
            alternatives.AddUri(new Uri($"spiffe://mesh.test/{caller.Name}"));
            request.CertificateExtensions.Add(alternatives.Build());
        }

        using var signer = X509Certificate2.CreateFromPem(authority.CertificatePem, authority.KeyPem);
        using var issued = request.Create(signer, from, until, Guid.NewGuid().ToByteArray());
        return issued.CopyWithPrivateKey(key);
    }

    private string At(Listener listener) => $"127.0.0.1:{ports[(int)listener]}";

    private string Save(string name, string text)
    {
        File.WriteAllText($"{folder}/{name}", text);
        return $"{folder}/{name}";
    }
}
