using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Lutra.Server.Etcd.Gateway;
using Lutra.Server.Tests.Etcd;

namespace Lutra.Server.Tests.Auth.Matrix;

internal enum Api
{
    Rest,
    Grpc,
    Gateway,
}

/// <summary>A row, sent through one API.</summary>
/// <param name="Name">The route or the method, as the access log names it.</param>
/// <param name="Request">As in <see cref="RestRows"/>.</param>
internal sealed partial record MatrixCall(Api Api, string Name, string LetIn, string Request)
{
    // How the APIs refuse a caller. Any other response, also an error, shows that the caller was let in.
    private static readonly (string Text, string Outcome)[] Refusals =
    [
        ("Certificate needed", "no certificate"), ("CommonName of client", "no user"), ("user_required", "no user"),
        ("user name is empty", "no user"), ("invalid_token", "bad login"), ("login_failed", "bad login"),
        ("invalid auth token", "bad login"), ("\"denied\"", "denied"), ("permission denied", "denied"), ("the node's log", "a bug"),
    ];

    public static IEnumerable<MatrixCall> All =>
    [
        .. RestRows.All.Select(row => new MatrixCall(Api.Rest, string.Join(' ', row.Request.Split(' ', '?')[..2]), row.LetIn, row.Request)),
        .. GrpcRows.All.Select(row => new MatrixCall(Api.Grpc, row.Key, row.Value.LetIn, $"POST {row.Key}")),
        .. GatewayRoute.All.Select(route =>
            new MatrixCall(Api.Gateway, route.MethodPath, GrpcRows.All[route.MethodPath].LetIn, $"POST /v3{route.Path}")),
    ];

    /// <summary>Returns the HTTP status and the outcome. Reads only the start of a stream.</summary>
    public async Task<(int Status, string Outcome)> SendAsync(MatrixNode node, HttpClient http)
    {
        using var request = await CreateAsync(node);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var start = new byte[1024];
        await using var body = await response.Content.ReadAsStreamAsync();
        var length = Api == Api.Rest && response.IsSuccessStatusCode ? 0 : await body.ReadAsync(start);
        var text = $"{Encoding.UTF8.GetString(start, 0, length)}{response.Headers}{response.TrailingHeaders}";
        var refusal = Refusals.FirstOrDefault(each => text.Contains(each.Text, StringComparison.Ordinal));
        return ((int)response.StatusCode, refusal.Outcome ?? "in");
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();

    private async Task<HttpRequestMessage> CreateAsync(MatrixNode node)
    {
        var lease = Request.Contains("{lease}", StringComparison.Ordinal) ? await GrpcRows.LeasedAsync(node) : 0;
        var words = Parameter().Replace(Request, parameter => parameter.Value switch
        {
            "{key}" or "{prefix}" or "{name}" => node.Name(),
            "{lease}" => $"{lease}",
            "{user}" when LetIn != MatrixCaller.Root => "reader",
            "{role}" when LetIn != MatrixCaller.Root => "reading",
            _ => "unknown",
        }).Split(' ');
        var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]) { VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        if (words is [_, _, var body])
            request.Content = new StringContent(body.Replace('\'', '"'), null, "application/json");
        if (Api == Api.Rest)
            return request;
        var message = await GrpcRows.All[Name].Request(node);
        request.Version = Api == Api.Grpc ? HttpVersion.Version20 : HttpVersion.Version11;
        request.Content = Api == Api.Grpc
            ? new ByteArrayContent(GrpcClient.Frame(message.ToByteArray())) { Headers = { ContentType = new("application/grpc") } }
            : new StringContent(JsonFormatter.Default.Format(message));
        return request;
    }
}
