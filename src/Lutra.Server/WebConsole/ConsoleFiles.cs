using System.Collections.Frozen;
using System.IO.Compression;
using System.Security.Cryptography;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>The console's own files, which are part of the assembly. The browser may load nothing else and run no inline scripts.</summary>
internal static class ConsoleFiles
{
    private const string ResourcePrefix = "console/";

    private const string ContentPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
        + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly FrozenDictionary<string, ConsoleFile> Files = Load();

    /// <summary>Whether ./pack has added CodeMirror.</summary>
    public static bool HasEditor => Files.ContainsKey("codemirror.js");

    /// <summary>The query is ignored, because mail programs and trackers add one to links.</summary>
    public static async Task SendAsync(RestCall call, string name)
    {
        if (!Files.TryGetValue(name, out var file))
            throw new RefusedException(Problem.NoSuchPath);
        var response = call.Http.Response;
        PageHeaders.Set(response, ContentPolicy);
        if (PageHeaders.IsUnchanged(call.Http, file.Tag))
            return;

        var isZipped = call.Http.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase);
        var body = isZipped ? file.Zipped : file.Plain;
        if (isZipped)
            response.Headers.ContentEncoding = "gzip";
        response.ContentType = file.Type;
        response.ContentLength = body.Length;
        if (call.Http.Request.Method != "HEAD")
            await response.BodyWriter.WriteAsync(body, call.Aborted);
    }

    private static FrozenDictionary<string, ConsoleFile> Load()
    {
        var assembly = typeof(ConsoleFiles).Assembly;
        var files = new Dictionary<string, ConsoleFile>(StringComparer.Ordinal);
        foreach (var resource in assembly.GetManifestResourceNames().Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal)))
        {
            using var stream = assembly.GetManifestResourceStream(resource)!;
            var plain = new byte[stream.Length];
            stream.ReadExactly(plain);
            files.Add(resource[ResourcePrefix.Length..], new ConsoleFile(TypeOf(resource), plain, Zip(plain), $"\"{Convert.ToHexStringLower(SHA256.HashData(plain))[..16]}\""));
        }

        return files.ToFrozenDictionary(StringComparer.Ordinal);
    }

    private static byte[] Zip(byte[] plain)
    {
        using var zipped = new MemoryStream();
        using (var zip = new GZipStream(zipped, CompressionLevel.Optimal))
            zip.Write(plain);
        return zipped.ToArray();
    }

    private static string TypeOf(string name) => PageHeaders.TypeOf(name) ?? throw new InvalidOperationException($"The console has a file of an unknown type: {name}");

    private sealed record ConsoleFile(string Type, byte[] Plain, byte[] Zipped, string Tag);
}
