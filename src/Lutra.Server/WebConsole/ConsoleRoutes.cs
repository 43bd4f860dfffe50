using System.Text;
using System.Text.Json;
using Lutra.Protocol;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Doctor;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.WebConsole;

/// <summary>
/// The console's pages, and what they need beyond the REST API. These routes may change with any release, so openapi.json leaves them out.
/// </summary>
internal sealed class ConsoleRoutes
{
    private const int EntriesDefault = 200;
    private const int EntriesMax = 1000;

    private readonly ConsoleAccess access;
    private readonly Func<LutraNode?> node;
    private readonly ClusterReports reports;
    private readonly bool hasLab;

    public ConsoleRoutes(Func<LutraNode?> node, ConsoleAccess access, ClusterReports reports, LabFiles? lab)
    {
        (this.node, this.access, this.reports, hasLab) = (node, access, reports, lab is not null);
        Routes =
        [
            RestRoute.Get("/", RequiredAccess.None, RedirectBrowserAsync),
            RestRoute.Get("/console", RequiredAccess.None, call => RedirectAsync(call, "console/")),
            RestRoute.Get("/console/me", RequiredAccess.None, SendCallerAsync),
            RestRoute.Get("/console/cluster", RequiredAccess.User, SendClusterAsync) with { IsNodeStatus = true },
            RestRoute.Get("/console/tree", RequiredAccess.Keys, SendTreeAsync),
            RestRoute.Get("/console/search", RequiredAccess.Keys, SendMatchesAsync),
            RestRoute.Get("/console/locks", RequiredAccess.Keys, SendLocksAsync),
            RestRoute.Get("/console/{file}", RequiredAccess.None, SendFileAsync),
            .. lab is null ? [] : LabRoutes(lab),
        ];
    }

    public IReadOnlyList<RestRoute> Routes { get; }

    // Without a slash at the end, the browser would look for the page's files beside it. The path is relative, for proxies.
    private static Task RedirectAsync(RestCall call, string path)
    {
        call.Http.Response.Redirect(path);
        return Task.CompletedTask;
    }

    // Who opens the address of a node in a browser finds the console. Programs learn that there is nothing.
    private static Task RedirectBrowserAsync(RestCall call) => call.Http.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal)
        ? RedirectAsync(call, "console/")
        : throw new RefusedException(Problem.NoSuchPath);

    private RestRoute[] LabRoutes(LabFiles lab) =>
    [
        RestRoute.Get("/lab", RequiredAccess.None, call => RedirectAsync(call, "lab/")),
        RestRoute.Get("/lab/{**file}", RequiredAccess.None, call =>
        {
            access.Check(call);
            return lab.SendAsync(call);
        }),
    ];

    private Task SendFileAsync(RestCall call) => call.Path.First is { Length: > 0 } name
        ? ConsoleFiles.SendAsync(call, name.ToString())
        : ConsoleFiles.SendAsync(call, access.Fault(call) is null ? "index.html" : "closed.html");

    /// <summary>Who the caller is and what the page may offer. It is no error to be nobody, since the page then lets the user sign in.</summary>
    private async Task SendCallerAsync(RestCall call)
    {
        call.RequireNoQuery();
        access.Check(call);
        var local = node();
        var (caller, refusal) = local is null ? default : await ConsoleCaller.OfAsync(call, local);
        call.Http.Response.ContentType = MediaTypes.Json;
        await using var json = new Utf8JsonWriter(call.Http.Response.BodyWriter, LutraJson.WriterOptions);
        ConsoleCaller.Write(json, local, caller, refusal, hasLab);
    }

    private Task SendClusterAsync(RestCall call)
    {
        access.Check(call);
        return reports.SendClusterAsync(call);
    }

    private Task SendTreeAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "from", "from_base64", "to", "to_base64", "limit", "delimiter"]);
        access.Check(call);
        var prefix = query.Bytes("prefix", "prefix_base64");
        var from = query.Bytes("from", "from_base64");
        var whole = prefix is null ? new KeyRange(from ?? [], query.Bytes("to", "to_base64") ?? []) : KeyRange.Prefix(prefix);
        return KeyTree.SendAsync(call, whole, prefix?.Length ?? 0, from, Encoding.UTF8.GetBytes(query.Text("delimiter") ?? "/"), Limit(query));
    }

    private Task SendMatchesAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "from", "from_base64", "limit", "contains"]);
        access.Check(call);
        if (query.Text("contains") is not { Length: > 0 } wanted)
            throw new RefusedException(Problem.Malformed("The query parameter 'contains' is missing: the text to search for in keys."));
        return SearchAsync(call, query, KeySearch.Containing(wanted));
    }

    private Task SendLocksAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "from", "from_base64", "limit"]);
        access.Check(call);
        return SearchAsync(call, query, static found =>
            found.Key.Span.LastIndexOf((byte)'/') is > 0 and var slash && LockQueue.IsEntry(found.Key.Span[(slash + 1)..], found.Lease));
    }

    private static Task SearchAsync(RestCall call, QueryParameters query, Predicate<KeyValue> isMatch) =>
        KeySearch.SendAsync(call, query.Bytes("prefix", "prefix_base64") ?? [], query.Bytes("from", "from_base64"), isMatch, Limit(query));

    private static int Limit(QueryParameters query) => (int)Math.Clamp(query.Number("limit", EntriesDefault), 1, EntriesMax);
}
