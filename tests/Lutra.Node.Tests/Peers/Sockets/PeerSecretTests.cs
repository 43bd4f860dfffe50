using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Node.Platform.Network;
using Lutra.Tls;

namespace Lutra.Node.Tests.Peers.Sockets;

public sealed class PeerSecretTests
{
    private const string Old = "0123456789abcdef0123456789abcdef-old";
    private const string New = "0123456789abcdef0123456789abcdef-new";

    [Theory]
    [InlineData(Old, $"{Old}\r\n", true)]
    [InlineData(Old, $"{Old},{New}", true)]
    [InlineData(New, $"{Old},{New}", true)]
    [InlineData(null, $"cleartext,{New}", true)]
    [InlineData(New, $"cleartext,{New}", true)]
    [InlineData(Old, $"cleartext,{New}", false)]
    [InlineData(Old, New, false)]
    public async Task Peers_connect_if_they_have_a_secret_in_common(string? one, string other, bool connects)
    {
        Assert.Equal(connects, await ConnectsAsync(one, other));
        Assert.Equal(connects, await ConnectsAsync(other, one));
    }

    [Fact]
    public async Task A_peer_without_the_secret_is_refused() => Assert.False(await ConnectsAsync(null, New));

    [Fact]
    public void A_listener_accepts_only_keys_that_the_secret_authenticates()
    {
        var genuine = Tls(New)!.Dial("").ClientCertificateContext!.TargetCertificate;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var otherKey = new CertificateRequest(genuine.SubjectName, key, HashAlgorithmName.SHA256).CreateSelfSigned(genuine.NotBefore, genuine.NotAfter);
        var accepts = Tls(New)!.Answer(_ => { }).RemoteCertificateValidationCallback!;

        Assert.True(accepts(this, genuine, null, SslPolicyErrors.None));
        Assert.False(accepts(this, otherKey, null, SslPolicyErrors.None));
        Assert.False(accepts(this, null, null, SslPolicyErrors.None));
    }

    [Theory]
    [InlineData("")]
    [InlineData("cleartext")]
    [InlineData("hunter2")]
    [InlineData($"{New},hunter2")]
    public void A_short_secret_is_refused_and_never_shown(string secret)
    {
        var options = new LutraNodeOptions { PeerSecret = secret };
        Assert.StartsWith("PeerSecret must have at least 32", Assert.Single(options.Errors()), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", options + options.Errors()[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("app1:7101", null, false, true)]
    [InlineData("app1:7101", null, true, false)]
    [InlineData("app1:7101", New, false, false)]
    [InlineData("app1:7101", $"cleartext,{New}", false, false)]
    [InlineData("localhost:7101", null, false, false)]
    [InlineData("[::1]:7101", null, false, false)]
    public void Cleartext_beyond_this_machine_is_refused_unless_it_was_chosen(string address, string? secret, bool insecure, bool isRefused)
    {
        var options = new LutraNodeOptions { PeerAddress = address, ListenForPeers = true, PeerSecret = secret, InsecurePeers = insecure };
        Assert.Equal(isRefused ? 1 : 0, options.Errors().Count(error => error.Contains("set InsecurePeers", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_key_and_a_CA_without_a_certificate_are_refused() =>
        await Assert.ThrowsAsync<TlsException>(() => LutraNode.StartAsync(new() { PeerTls = new() { Files = new TlsFiles(null, "peer.key", "ca.crt") } }));

    private static SecretTls? Tls(string? secret) => SecretTls.Of(new() { PeerSecret = secret });

    private static async Task<bool> ConnectsAsync(string? dialling, string? listening)
    {
        using var network = new SocketNetwork(Tls(dialling));
        using var listener = PeerListener.Start("127.0.0.1:0", (stream, remote, _) => network.AcceptAsync(stream, remote, new RecordingHandler()), Tls(listening), _ => { });
        var handler = new RecordingHandler();
        network.Dial($"127.0.0.1:{listener.Port}", handler);
        await await Task.WhenAny(handler.Opened, handler.Closed);
        return handler.WasOpened.Task.IsCompleted;
    }
}
