using System.Net;
using System.Text.Json;
using Lutra.Abstractions.Text;
using Lutra.Client.Connections;
using Lutra.Client.Login;
using Lutra.Client.Rest;
using Lutra.Client.Retry;
using Lutra.Protocol.Operators;
using Lutra.Tls;

namespace Lutra.Client;

/// <summary>
/// Calls the <see cref="OperatorPaths"/>. Operators need them when a cluster is in trouble, so a call waits neither for a login, which
/// needs a majority, nor for a node that hangs. Each throws <see cref="LutraException"/> if no endpoint succeeds.
/// </summary>
/// <param name="tls">Null: endpoints without a scheme use http.</param>
internal sealed class OperatorClient(ClientTlsOptions? tls, TlsOptionNames names, ClientCredentials? user, TimeSpan timeout)
    : IAsyncDisposable
{
    private const int AnswerBytesMax = 16 * 1024 * 1024;

    // A node that takes longer hangs itself, or waits for one that does. The next is asked meanwhile.
    private static readonly TimeSpan NextAfter = TimeSpan.FromMilliseconds(300);

    private readonly RestTransport transport = new(tls, names, LoginSession.Of(user));

    /// <inheritdoc cref="CallAsync"/>
    public Task<Received<DoctorReply>> FindingsAsync(
        IEnumerable<string> endpoints, Action<LutraException>? failed, CancellationToken cancellationToken) =>
        CallAsync(endpoints, HttpMethod.Get, OperatorPaths.Doctor, DoctorReply.Read, failed, cancellationToken);

    /// <inheritdoc cref="CallAsync"/>
    public Task<Received<AcknowledgeReply>> AcknowledgeBackupDamageAsync(
        IEnumerable<string> endpoints, CancellationToken cancellationToken) => CallAsync(
        endpoints, HttpMethod.Post, OperatorPaths.BackupAcknowledge, json => json.Deserialize(OperatorJson.Default.AcknowledgeReply),
        failed: null, cancellationToken);

    /// <summary>The first answer of any endpoint. Asks the next one when one fails or hangs.</summary>
    /// <param name="failed">Called for each endpoint that fails before the answer.</param>
    public async Task<Received<T>> CallAsync<T>(
        IEnumerable<string> endpoints, HttpMethod method, string path, Func<JsonElement, T?> read, Action<LutraException>? failed,
        CancellationToken cancellationToken)
        where T : class
    {
        Uri[] servers = [.. endpoints.Select(address => Endpoints.Parse(address, tls is null ? "http" : "https")).Distinct()];
        Exception? fault = null;
        var first = await StaggeredAttempts.FirstAsync(
            servers, (server, stop) => AskAsync(server, method, path, read, stop), NextAfter, Failed, cancellationToken)
            .ConfigureAwait(false);
        return first ?? throw fault ?? new LutraException(LutraError.InvalidArgument, "The list of endpoints is empty.");

        void Failed(Exception failure)
        {
            // A refusal by the cluster says more than a member that is down.
            if (fault is not LutraException { Error: LutraError.ChangeRefused or LutraError.Denied or LutraError.UserRequired })
                fault = failure;
            if (failure is LutraException refusal)
                failed?.Invoke(refusal);
        }
    }

    public ValueTask DisposeAsync() => transport.DisposeAsync();

    private async Task<Received<T>> AskAsync<T>(
        Uri endpoint, HttpMethod method, string path, Func<JsonElement, T?> read, CancellationToken cancellationToken)
        where T : class
    {
        var server = transport.Open(endpoint, AnswerBytesMax);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limited.CancelAfter(timeout);
        try
        {
            var (status, body, _) =
                await server.SendAsync(method, path, null, null, isWrite: false, limited.Token, isLocal: true).ConfigureAwait(false);
            if (status != HttpStatusCode.OK)
                throw Refusal(status, body, endpoint);
            using var document = JsonDocument.Parse(body);
            var json = document.RootElement.Clone();
            return new(endpoint, read(json) ?? throw server.Unreadable(isWrite: false, null), json);
        }
        catch (LutraException refusal) when (Refusals.IsOfAccess(refusal))
        {
            throw Refusals.Explain(refusal, user, tls);
        }
        catch (JsonException broken)
        {
            throw server.Unreadable(isWrite: false, broken);
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LutraException(LutraError.Unavailable, $"The request to {Endpoints.Name(endpoint)} timed out.", late);
        }
    }

    private static LutraException Refusal(HttpStatusCode status, byte[] body, Uri endpoint)
    {
        var failure = ProblemReader.ToException(status, ProblemReader.Read(body), isWrite: false, Endpoints.Name(endpoint));
        var error = status switch
        {
            _ when failure.Error == LutraError.UserRequired => failure.Error,
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => LutraError.Denied,
            HttpStatusCode.NotFound => LutraError.InvalidArgument,
            HttpStatusCode.Conflict => LutraError.ChangeRefused,

            // Even an unknown outcome, because each of these calls can be repeated.
            _ => LutraError.Unavailable,
        };
        return new LutraException(error, PrintableText.Of(failure.Message), failure);
    }
}

/// <param name="Endpoint">The server that responded.</param>
/// <param name="Json">The response as it came, with the fields that this release does not know.</param>
internal sealed record Received<T>(Uri Endpoint, T Reply, JsonElement Json);
