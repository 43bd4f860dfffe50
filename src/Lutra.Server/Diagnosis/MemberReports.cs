using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Lutra.Server.Tls;
using Lutra.Tls;

namespace Lutra.Server.Diagnosis;

/// <summary>
/// Asks the other members for their reports, at the addresses in the list of members and with the caller's own credentials. Without TLS,
/// credentials go only to nodes on this machine, so that they never cross a network in the clear.
/// </summary>
internal sealed class MemberReports : IDisposable
{
    /// <summary>Where a node reports on itself alone.</summary>
    public const string Path = "/doctor/node";

    private const int AnswerBytesMax = 1024 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly bool hasTls;
    private readonly HttpClient client;

    public MemberReports(ServerTlsOptions? tls, TimeProvider time)
    {
        hasTls = tls is not null;
        var peers = tls?.Peers is { } shared ? PeerTls.Open(shared, time, _ => { }) : null;
        client = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(1),
            ConnectCallback = (context, stop) => ConnectAsync(context.DnsEndPoint, tls, peers, stop),
        })
        {
            Timeout = Timeout,
            MaxResponseContentBufferSize = AnswerBytesMax,
        };
    }

    /// <param name="own">The node that asks.</param>
    /// <param name="authorization">The caller's Authorization header; empty: none.</param>
    public async Task<ReportedMember> AskAsync(ClusterMember member, ReportedMember own, string authorization, CancellationToken stop)
    {
        if (!member.HasStarted)
            return new ReportedMember(member, null, "It has not joined yet.", IsSilent: false);

        // The connection adds TLS itself.
        if (!Uri.TryCreate($"http://{member.ClientAddress}{Path}", UriKind.Absolute, out var address))
            return new ReportedMember(member, null, $"Its client address ({member.ClientAddress}) is invalid.", IsSilent: false);
        if (!hasTls && authorization.Length > 0 && !address.IsLoopback)
            return ReportedMember.SeenBy(own, member, "It was not queried: without TLS, credentials are sent only to nodes on the same machine.");
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, address);
            if (AuthenticationHeaderValue.TryParse(authorization, out var credentials))
                request.Headers.Authorization = credentials;
            using var answer = await client.SendAsync(request, stop);
            if (answer.StatusCode == HttpStatusCode.NotFound)
                return new ReportedMember(member, null,
                    "It runs an older version, which does not support status reports.", IsSilent: false);
            var body = await answer.Content.ReadAsByteArrayAsync(stop);
            if (!answer.IsSuccessStatusCode)
                return new ReportedMember(member, null, $"It refused the status request (HTTP {(int)answer.StatusCode}).", IsSilent: false);

            using var parsed = JsonDocument.Parse(body);
            return new ReportedMember(member, parsed.RootElement.Clone(), null, IsSilent: false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return new ReportedMember(member, null, "The status request timed out after 1 second.", IsSilent: true);
        }
        catch (JsonException)
        {
            return new ReportedMember(member, null, "Its response is not a valid status report.", IsSilent: false);
        }
        catch (HttpRequestException fault)
        {
            return new ReportedMember(member, null,
                $"The status request failed: {(fault.InnerException ?? fault).Message}", IsSilent: true);
        }
    }

    public void Dispose() => client.Dispose();

    private static async ValueTask<Stream> ConnectAsync(DnsEndPoint address, ServerTlsOptions? tls, PeerTls? peers, CancellationToken stop)
    {
        var socket = await HostConnector.ConnectAsync(address.Host, address.Port, static socket => socket.NoDelay = true, stop);
        try
        {
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (tls is null)
                return stream;
            var secured = new SslStream(stream);
            var options = peers?.Dial(address.Host) ?? new ClientTlsOptions { Files = tls.Files }.Load();
            options.TargetHost = address.Host;
            await secured.AuthenticateAsClientAsync(options, stop);
            return secured;
        }
        catch (AuthenticationException fault)
        {
            socket.Dispose();
            throw new HttpRequestException($"its certificate is not trusted here ({fault.Message})", fault);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
