using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Lutra.Client;
using Lutra.Node;
using Lutra.Server.Doctor;
using Lutra.Server.Rest.Backup;
using Lutra.Server.Rest.Following;
using Lutra.Tls;

namespace Lutra.Cli.Client;

/// <summary>Asks nodes to report on their whole cluster, and acknowledges what they report.</summary>
internal sealed class ReportClient : IDisposable
{
    private const int AnswerBytesMax = 16 * 1024 * 1024;

    // A node that takes longer hangs itself, or waits for one that does. The next is asked meanwhile.
    private static readonly TimeSpan NextAfter = TimeSpan.FromMilliseconds(300);

    private readonly HttpClient http;
    private readonly string scheme;

    /// <param name="tls">Null: endpoints without a scheme use http.</param>
    public ReportClient(ClientTlsOptions? tls, ClientCredentials? user, TimeSpan timeout)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false };
        handler.SslOptions = (tls ?? new ClientTlsOptions()).Load();
        scheme = tls is null ? "http" : "https";
        http = new HttpClient(handler) { Timeout = timeout, MaxResponseContentBufferSize = AnswerBytesMax };
        if (user is not null)
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.User}:{user.Password}")));
    }

    /// <inheritdoc cref="AskAnyAsync"/>
    public Task<Received<DoctorReply>> FindingsAsync(
        IEnumerable<string> endpoints, Action<LutraException> failed, CancellationToken cancellationToken) =>
        AskAnyAsync(endpoints, HttpMethod.Get, "/doctor", DoctorReply.Read, failed, cancellationToken);

    /// <inheritdoc cref="AskAnyAsync"/>
    public Task<Received<ClusterReply>> ClusterAsync(IEnumerable<string> endpoints, CancellationToken cancellationToken) =>
        AskAnyAsync(endpoints, HttpMethod.Get, "/doctor/cluster", ClusterReply.Read, failed: null, cancellationToken);

    /// <inheritdoc cref="AskAnyAsync"/>
    public Task<Received<AcknowledgeReply>> AcknowledgeBackupDamageAsync(
        IEnumerable<string> endpoints, CancellationToken cancellationToken) =>
        AskAnyAsync(
            endpoints, HttpMethod.Post, BackupRoutes.AcknowledgePath,
            json => json.Deserialize(BackupJson.Default.AcknowledgeReply) ?? throw new JsonException("The response is null."),
            failed: null, cancellationToken);

    /// <inheritdoc cref="AskAnyAsync"/>
    public Task<Received<FollowReport>> FollowAsync(
        IEnumerable<string> endpoints, HttpMethod method, string path, CancellationToken cancellationToken) =>
        AskAnyAsync(
            endpoints, method, path,
            json => json.Deserialize(FollowJson.Format.FollowReport) ?? throw new JsonException("The response is null."),
            failed: null, cancellationToken);

    public void Dispose() => http.Dispose();

    private static string DetailOf(byte[] problem) =>
        JsonElement.Parse(problem) is { ValueKind: JsonValueKind.Object } body && body.TryGetProperty("detail", out var detail)
            ? Node.PrintableText.Of(detail.ToString())
            : "The request was refused.";

    /// <summary>The first answer of any endpoint. Asks the next one when one fails or hangs.</summary>
    /// <param name="failed">Called for each endpoint that fails before the answer.</param>
    /// <exception cref="LutraException">None gives an answer.</exception>
    private async Task<Received<T>> AskAnyAsync<T>(
        IEnumerable<string> endpoints, HttpMethod method, string path, Func<JsonElement, T> read, Action<LutraException>? failed,
        CancellationToken cancellationToken)
    {
        Uri[] servers = [.. endpoints.Select(address => Endpoints.Parse(address, scheme)).Distinct()];
        Exception? fault = null;
        return await StaggeredAttempts.FirstAsync(
                servers, (server, stop) => AskAsync(server, method, path, read, stop), NextAfter, Failed, cancellationToken)
            ?? throw fault ?? new LutraException(LutraError.InvalidArgument, "The list of endpoints is empty. Specify a server, such as: --endpoints localhost:2379");

        void Failed(Exception failure)
        {
            // A refusal by the cluster says more than a member that is down.
            if (fault is not LutraException { Error: LutraError.ChangeRefused })
                fault = failure;
            if (failure is LutraException refusal)
                failed?.Invoke(refusal);
        }
    }

    private async Task<Received<T>> AskAsync<T>(
        Uri endpoint, HttpMethod method, string path, Func<JsonElement, T> read, CancellationToken cancellationToken)
    {
        try
        {
            using var request = new HttpRequestMessage(method, new Uri(endpoint, path));
            using var answer = await http.SendAsync(request, cancellationToken);
            return answer.StatusCode switch
            {
                HttpStatusCode.OK => Parse(JsonElement.Parse(await answer.Content.ReadAsByteArrayAsync(cancellationToken))),
                HttpStatusCode.Conflict => throw new LutraException(
                    LutraError.ChangeRefused, DetailOf(await answer.Content.ReadAsByteArrayAsync(cancellationToken))),
                HttpStatusCode.Forbidden when method == HttpMethod.Post || path == FollowRoutes.StatePath =>
                    throw new LutraException(LutraError.Denied, $"{endpoint.Authority} requires a user with the role root."),
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => throw new LutraException(LutraError.Denied, $"{endpoint.Authority} requires a user: --user NAME:PASSWORD"),
                HttpStatusCode.NotFound => throw new LutraException(
                    LutraError.InvalidArgument,
                    $"{endpoint.Authority} runs an older version, which does not support "
                    + $"{(method == HttpMethod.Get ? "status reports" : "this command")}."),
                var status => throw new LutraException(LutraError.Unavailable, $"{endpoint.Authority} returned HTTP status {(int)status}."),
            };
        }
        catch (Exception silent) when (silent is HttpRequestException or SocketException or JsonException
            || (silent is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            var cause = silent.GetBaseException();
            var advice = cause is SocketException { SocketErrorCode: SocketError.ConnectionReset }
                ? ". It may have too many connections: check its log, or ask another member."
                : "";
            var reason = silent is OperationCanceledException ? "the request timed out" : cause.Message.TrimEnd('.');
            throw new LutraException(LutraError.Unavailable, $"{endpoint.Authority} does not respond: {reason}{advice}", silent);
        }

        Received<T> Parse(JsonElement json) => new(endpoint, read(json), json);
    }
}

/// <param name="Endpoint">The server that responded.</param>
/// <param name="Json">The response as it came, with the fields that this release does not know.</param>
internal sealed record Received<T>(Uri Endpoint, T Reply, JsonElement Json);
