using System.Text;
using System.Text.Json.Nodes;
using Lutra.Keyspace.Model;
using Lutra.Tls;

namespace Lutra.Server.Calls.Auth.Workloads;

/// <summary>Reads an issuer's JSON Web Key Set from a file, from a URL, or by OpenID Connect discovery.</summary>
internal static class KeySource
{
    private const int SizeBytesMax = 1024 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static string LocationOf(IssuerSettings issuer) =>
        issuer.KeysFile ?? issuer.KeysUrl ?? $"{issuer.Url.TrimEnd('/')}/.well-known/openid-configuration";

    public static async Task<string> ReadAsync(IssuerSettings issuer)
    {
        if (issuer.KeysFile is { } file)
            return ReadFile(file);
        var configured = new Uri(LocationOf(issuer));
        var text = await GetAsync(configured, issuer.CaFile, issuer.TokenFile);
        if (issuer.KeysUrl is not null)
            return text;

        var document = JsonNode.Parse(text);
        if ((string?)document?["issuer"] != issuer.Url)
            throw new IOException($"It describes the issuer '{document?["issuer"]}', not '{issuer.Url}'.");
        if (!Uri.TryCreate((string?)document?["jwks_uri"], UriKind.Absolute, out var keys)
            || !(keys.Scheme == Uri.UriSchemeHttps || (keys.IsLoopback && configured.Scheme == Uri.UriSchemeHttp)))
            throw new IOException("Its jwks_uri is not an https URL.");

        // A document must not direct the node's own token elsewhere.
        var isSameServer = keys.GetLeftPart(UriPartial.Authority) == configured.GetLeftPart(UriPartial.Authority);
        return await GetAsync(keys, issuer.CaFile, isSameServer ? issuer.TokenFile : null);
    }

    private static async Task<string> GetAsync(Uri url, string? caFile, string? tokenFile)
    {
        var tls = new ClientTlsOptions { Files = new TlsFiles(null, null, caFile) };
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !url.IsLoopback, SslOptions = tls.Load() };
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = SizeBytesMax };
        http.DefaultRequestHeaders.UserAgent.ParseAdd("lutra");
        if (tokenFile is not null)
        {
            // Otherwise root could have any file of this machine sent to a server of its choice.
            var token = ReadFile(tokenFile).Trim();
            if (WorkloadToken.Parse(token) is null)
                throw new IOException($"{tokenFile} does not contain a JWT.");
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        }

        using var response = await http.GetAsync(url);
        var status = (int)response.StatusCode;
        var advice = status is 401 or 403 ? " Set keys_url, and a token_file that this server accepts." : "";

        // JSON is UTF-8, and .NET rejects some spellings of that.
        response.Content.Headers.ContentType = null;
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsStringAsync()
            : throw new IOException($"{url} responded with status {status}.{advice}");
    }

    private static string ReadFile(string path)
    {
        using var reader = new StreamReader(path);
        var (text, buffer) = (new StringBuilder(), new char[4096]);
        while (text.Length <= SizeBytesMax && reader.Read(buffer) is > 0 and var count)
            text.Append(buffer, 0, count);
        return text.Length <= SizeBytesMax ? text.ToString() : throw new IOException($"{path} is larger than 1 MiB.");
    }
}
