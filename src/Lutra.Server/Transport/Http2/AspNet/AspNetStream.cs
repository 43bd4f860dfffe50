using System.Net;
using System.Text;
using System.Text.Unicode;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Http2.Hpack;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Lutra.Server.Transport.Http2.AspNet;

/// <summary>A stream that is passed to the ASP.NET Core pipeline.</summary>
internal sealed class AspNetStream(AspNetServer server, Http2Connection connection, RequestHead head)
    : Http2Stream(connection, head), IHttpRequestLifetimeFeature
{
    // Kestrel's limit, and the pseudo-header fields.
    private const int FieldsMax = 104;

    private CancellationToken? replacedToken;

    public override bool Lingers => true;

    public CancellationToken RequestAborted { get => replacedToken ?? Aborted; set => replacedToken = value; }

    // No route completes its response before it returns.
    protected override bool ReturnsAfterResponse => true;

    protected override async Task HandleAsync()
    {
        var response = new AspNetResponse(this);
        var query = Head.Path.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? mark : Head.Path.Length;
        var path = Head.Path[..query];
        if (RefusalOf(path) is { } status)
        {
            response.StatusCode = status;
            await response.EndAsync();
            return;
        }

        if (!await AwaitShortBodyAsync())
            return;
        var (local, remote) = (Connection.Transport.LocalEndPoint as IPEndPoint, Connection.Transport.RemoteEndPoint as IPEndPoint);
        var features = new FeatureCollection(Connection.Transport.Features);
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Protocol = HttpProtocol.Http2,
            Method = Head.Method,
            Scheme = Head.Scheme!,
            RawTarget = Head.Path,
            Path = PathString.FromUriComponent(path).Value!,
            QueryString = Head.Path[query..],
            Headers = RequestHeaders(),
            Body = new AspNetRequestBody(this, response),
        });
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature
        {
            ConnectionId = Connection.Transport.ConnectionId,
            LocalIpAddress = local?.Address,
            LocalPort = local?.Port ?? 0,
            RemoteIpAddress = remote?.Address,
            RemotePort = remote?.Port ?? 0,
        });
        features.Set<IHttpResponseFeature>(response);
        features.Set<IHttpResponseBodyFeature>(response);
        features.Set<IRequestBody>(Body);
        features.Set<IHttpRequestLifetimeFeature>(this);
        await server.ProcessAsync(features, response);
    }

    // A request may turn out to be malformed at its end, which a handler that ignores the body would not wait for.
    private async ValueTask<bool> AwaitShortBodyAsync()
    {
        try
        {
            if (Head.Find("expect") is null && (Head.ContentLength <= AdmissionLimits.SmallBytes || HttpMethods.IsDelete(Head.Method)))
                await Body.WaitAsync(AdmissionLimits.SmallBytes + 1, CancellationToken.None);
            return true;
        }
        catch (ConnectionResetException)
        {
            return false;
        }
    }

    private int? RefusalOf(string path) =>
        Head.Fields.Length > FieldsMax ? StatusCodes.Status431RequestHeaderFieldsTooLarge
        : !path.StartsWith('/') ? StatusCodes.Status404NotFound
        : path.Contains("%00", StringComparison.Ordinal) || !Array.TrueForAll(Head.Fields, IsText) ? StatusCodes.Status400BadRequest
        : null;

    // Kestrel refuses other bytes too. Decoding them would make different values equal, such as two idempotency keys.
    private static bool IsText(HeaderField field) =>
        field.IsPseudo || Ascii.IsValid(field.Value) || Utf8.IsValid(Encoding.Latin1.GetBytes(field.Value));

    private IHeaderDictionary RequestHeaders()
    {
        IHeaderDictionary headers = new HeaderDictionary(Head.Fields.Length);
        foreach (var (name, value) in Head.Fields)
        {
            if (name[0] == ':')
                continue;

            // Append would drop an empty value, and so turn a write with an empty If-Match into one without a condition.
            var text = Ascii.IsValid(value) ? value : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value));
            headers[name] = StringValues.Concat(headers[name], text);
        }

        // etcd's clients send lists of addresses, the path of a socket or a custom name as the authority.
        var host = Head.Authority ?? headers.Host.ToString();
        headers.Host = HostName.IsValid(host) ? host : "unknown";
        return headers;
    }
}
