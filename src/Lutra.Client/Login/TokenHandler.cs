using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Lutra.Client.Connections;
using Lutra.Client.Grpc;
using Lutra.Client.Rest;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Users;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Login;

/// <summary>
/// Adds the access token to every request and logs in if there is none yet. Calls that a node answers alone have the password instead,
/// because a login needs a majority.
/// </summary>
/// <param name="restRoot">The REST API's URL, which may have a path, for logins by REST; null: log in over gRPC.</param>
internal sealed class TokenHandler(HttpMessageHandler inner, LoginSession session, string? restRoot) : DelegatingHandler(inner)
{
    private const string GrpcMediaType = "application/grpc";

    private readonly HttpMessageInvoker bare = new(inner, disposeHandler: false);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (IsPing(request.RequestUri!))
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (request.Options.TryGetValue(RestEndpoint.IsLocal, out var isLocal) && isLocal && session.Credentials.Tokens is null)
        {
            var (user, password) = session.Credentials;
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        var server = restRoot ?? request.RequestUri!.GetLeftPart(UriPartial.Authority);
        string? token;
        try
        {
            token = await session.TokenAsync(server, credentials => LoginAsync(server, credentials), cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException late)
        {
            throw session.Credentials.Tokens?.Fault is { } fault
                ? new LutraException(LutraError.Unavailable, fault, late)
                : NoLogin(server, late);
        }

        if (token is not null)
        {
            // etcd before 3.5 expects the token without "Bearer".
            if (request.Content?.Headers.ContentType?.MediaType == GrpcMediaType)
                request.Headers.TryAddWithoutValidation("token", token);
            else
                request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    // Pings find hanging servers, so they must not wait for a login.
    private bool IsPing(Uri target) => restRoot is null
        ? target.AbsolutePath == $"/{EtcdConnection.HealthCheck}"
        : target.AbsoluteUri == $"{restRoot}{RestEndpoint.Version}";

    protected override void Dispose(bool disposing)
    {
        bare.Dispose();
        base.Dispose(disposing);
    }

    private async Task<string> LoginAsync(string server, ClientCredentials credentials)
    {
        using var patience = new CancellationTokenSource(session.Timeout);
        try
        {
            return await ((restRoot is null ? OverGrpcAsync(server, credentials, patience.Token) : OverRestAsync(server, credentials, patience.Token)).ConfigureAwait(false));
        }
        catch (LutraException needless) when (needless.Error == LutraError.AuthNotEnabled)
        {
            return "";
        }
        catch (OperationCanceledException late)
        {
            throw NoLogin(server, late);
        }
    }

    // Proves that the call itself was not sent.
    private static LutraException NoLogin(string server, Exception cause) =>
        new(LutraError.Unavailable, $"The login at {server} timed out. A login needs a majority of the members.", cause);

    private async Task<string> OverGrpcAsync(string server, ClientCredentials credentials, CancellationToken stop)
    {
        using var channel = new GrpcChannel(bare, new Uri(server), sendsLutraHeaders: true);
        try
        {
            var request = new V3.AuthenticateRequest { Name = credentials.User, Password = credentials.Password };
            return (await channel.CallAsync("etcdserverpb.Auth/Authenticate", request, V3.AuthenticateResponse.Parser, stop).ConfigureAwait(false)).Token;
        }
        catch (GrpcException refused)
        {
            throw GrpcErrors.ToException(refused, isWrite: false, server);
        }
    }

    private async Task<string> OverRestAsync(string server, ClientCredentials credentials, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{server}/auth/login");
        request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(new LoginBody { Name = credentials.User, Password = credentials.Password }, LutraJson.Lenient.LoginBody));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypes.Json);
        try
        {
            using var response = await bare.SendAsync(request, stop).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(stop).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.OK)
                throw ProblemReader.ToException(response.StatusCode, ProblemReader.Read(body), isWrite: false, server);
            return JsonSerializer.Deserialize(body, LutraJson.Lenient.TokenReply)?.Token ?? throw new JsonException("null");
        }
        catch (HttpRequestException failure)
        {
            throw new LutraException(LutraError.Unavailable, $"{server} cannot be reached: {HttpConnections.ReasonOf(failure)}.", failure);
        }
        catch (JsonException broken)
        {
            throw new LutraException(LutraError.Unavailable, $"{server} sent an invalid response.", broken);
        }
    }
}
