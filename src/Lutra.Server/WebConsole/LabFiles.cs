using System.Collections.Frozen;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.WebConsole;

/// <summary>
/// The lab at <c>/lab/</c>, from the folder that the packaging makes. Only files that lay there at the start are served, by their exact names.
/// </summary>
internal sealed class LabFiles
{
    // The lab is WebAssembly, and the browser may run no other code than the folder's.
    private const string ContentPolicy =
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'self'; "
        + "form-action 'none'; frame-ancestors 'none'";

    private readonly FrozenDictionary<string, string> paths;

    /// <exception cref="ArgumentException">The folder holds no lab.</exception>
    public LabFiles(string directory)
    {
        if (!File.Exists(Path.Combine(directory, "index.html")) || !Directory.Exists(Path.Combine(directory, "_framework")))
            throw new ArgumentException($"There is no lab in {directory}.", nameof(directory));
        paths = Find(directory, "").Concat(Find(directory, "_framework/")).ToFrozenDictionary(StringComparer.Ordinal);
    }

    public Task SendAsync(RestCall call)
    {
        var name = call.Path.First is { Length: > 0 } given ? given.ToString() : "index.html";
        if (!paths.TryGetValue(name, out var path) || !File.Exists(path))
            throw new RefusedException(Problem.NoSuchPath);
        var response = call.Http.Response;
        PageHeaders.Set(response, ContentPolicy);
        response.ContentType = PageHeaders.TypeOf(name);
        if (Encoding(call.Http.Request, path) is { } encoding)
        {
            response.Headers.ContentEncoding = encoding.Name;
            path += encoding.Extension;
        }

        var file = new FileInfo(path);
        var tag = $"\"{file.LastWriteTimeUtc.Ticks:x}-{file.Length:x}\"";
        if (PageHeaders.IsUnchanged(call.Http, tag))
            return Task.CompletedTask;
        response.ContentLength = file.Length;
        return call.Http.Request.Method == "HEAD" ? Task.CompletedTask : response.SendFileAsync(path, call.Aborted);
    }

    private static IEnumerable<KeyValuePair<string, string>> Find(string directory, string folder) =>
        Directory.EnumerateFiles(Path.GetFullPath(Path.Combine(directory, folder)))
            .Where(path => PageHeaders.TypeOf(path) is not null)
            .Select(path => KeyValuePair.Create(folder + Path.GetFileName(path), path));

    /// <summary>The packaging has compressed every file in two ways beside it.</summary>
    private static (string Name, string Extension)? Encoding(HttpRequest request, string path)
    {
        var accepted = request.Headers.AcceptEncoding.ToString().Split(',', StringSplitOptions.TrimEntries);
        if (accepted.Contains("br") && File.Exists(path + ".br"))
            return ("br", ".br");
        return accepted.Contains("gzip") && File.Exists(path + ".gz") ? ("gzip", ".gz") : null;
    }
}
