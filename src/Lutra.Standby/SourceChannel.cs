using System.Text.Json;
using Lutra.Client.Connections;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Node.Model.Options;

namespace Lutra.Standby;

/// <summary>A connection to one address of the source, with the credentials that the files had when it was created.</summary>
internal sealed class SourceChannel : IDisposable
{
    private const int VersionBytesMax = 4096;

    private readonly Uri endpoint;
    private readonly FollowSettings settings;
    private readonly TlsOptionNames names;
    private readonly GrpcChannel channel;
    private readonly string fingerprint;

    /// <exception cref="Tls.TlsException">A certificate or key file is invalid.</exception>
    public SourceChannel(Uri endpoint, FollowSettings settings, TimeSpan loginTimeout)
    {
        (this.endpoint, this.settings, fingerprint) = (endpoint, settings, settings.ReadFingerprint());
        names = new(
            settings.Names[OptionTable.FollowCaCert], settings.Names[OptionTable.FollowCert], settings.Names[OptionTable.FollowKey]);
        Login = settings.ReadUser() is { } user ? new LoginSession(user) { Timeout = loginTimeout } : null;
        channel = GrpcTransport.OpenChannel(endpoint, settings.Tls, names, Login, sendsLutraHeaders: true);
        Calls = new EtcdConnection(channel, endpoint.Authority);
    }

    public LoginSession? Login { get; }

    public EtcdConnection Calls { get; }

    public bool IsLutra => channel.IsLutra == true;

    public bool HasOldCredentials => settings.ReadFingerprint() != fingerprint;

    /// <summary>The version that all members have agreed on, which gRPC does not tell; null if this port does not either.</summary>
    public async Task<Version?> ClusterVersionAsync(TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            using var http = new HttpClient(HttpConnections.Handler(settings.Tls, names));
            (http.Timeout, http.MaxResponseContentBufferSize) = (timeout, VersionBytesMax);
            var reply = JsonElement.Parse(await http.GetByteArrayAsync(new Uri(endpoint, "/version"), stop));
            return reply.ValueKind == JsonValueKind.Object && reply.TryGetProperty("etcdcluster", out var version)
                ? SourceStatus.VersionOf(version.ToString())
                : null;
        }
        catch (Exception failure) when (failure is JsonException or Tls.TlsException || GrpcChannel.IsBroken(failure, stop))
        {
            return null;
        }
    }

    public void Dispose() => channel.Dispose();
}
