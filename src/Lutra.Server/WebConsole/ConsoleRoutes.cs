using System.Text;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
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

    private static readonly string[] RangeParameters = ["prefix", "prefix_base64", "from", "from_base64", "to", "to_base64", "limit"];

    private readonly ConsoleAccess access;
    private readonly LutraNode node;
    private readonly bool hasLab;

    public ConsoleRoutes(LutraNode node, ConsoleAccess access, ClusterReports reports, LabFiles? lab)
    {
        this.node = node;
        this.access = access;
        hasLab = lab is not null;
        Routes =
        [
            RestRoute.Get("/", RequiredAccess.None, RedirectBrowserAsync),
            RestRoute.Get("/console", RequiredAccess.None, call => RedirectAsync(call, "console/")),
            RestRoute.Get("/console/me", RequiredAccess.None, SendCallerAsync),
            RestRoute.Post("/console/renew", RequiredAccess.User, IfOpen(ConsoleCaller.RenewAsync)),
            RestRoute.Post("/console/sign-out", RequiredAccess.User, IfOpen(ConsoleCaller.SignOutAsync)),
            RestRoute.Get("/console/cluster", RequiredAccess.User, IfOpen(reports.SendClusterAsync)) with { IsNodeStatus = true },
            RestRoute.Get("/console/tree", RequiredAccess.Keys, IfOpen(SendTreeAsync)),
            RestRoute.Get("/console/search", RequiredAccess.Keys, IfOpen(SendMatchesAsync)),
            RestRoute.Post("/console/entries", RequiredAccess.Keys, IfOpen(KeySearch.RepeatAsync)),
            RestRoute.Get("/console/page", RequiredAccess.Keys, IfOpen(ValuePage.SendAsync)),
            RestRoute.Get("/console/locks", RequiredAccess.User, IfOpen(LeasePages.SendLocksAsync)),
            RestRoute.Get("/console/leases", RequiredAccess.User, IfOpen(LeasePages.SendLeasesAsync)),
            RestRoute.Get("/console/lease", RequiredAccess.User, IfOpen(LeasePages.SendLeaseAsync)),
            RestRoute.Post("/console/difference", RequiredAccess.User, IfOpen(ValueInspection.SendDifferenceAsync)),
            RestRoute.Post("/console/yaml", RequiredAccess.User, IfOpen(ValueInspection.SendSyntaxAsync)),
            RestRoute.Post("/console/review", RequiredAccess.Keys, IfOpen(KeyTransfer.ReviewImportAsync)),
            RestRoute.Post("/console/edit-review", RequiredAccess.User, IfOpen(ValueInspection.ReviewEditAsync)),
            RestRoute.Post("/console/document-review", RequiredAccess.Keys, IfOpen(KeyTransfer.ReviewDocumentAsync)),
            RestRoute.Get("/console/compare", RequiredAccess.Keys, IfOpen(KeyTransfer.CompareAsync)),
            RestRoute.Get("/console/copy", RequiredAccess.Keys, IfOpen(KeyTransfer.PreviewCopyAsync)),
            RestRoute.Post("/console/copy", RequiredAccess.Keys, IfOpen(KeyTransfer.CopyAsync))
                with { Honors = RouteHeaders.IdempotencyKey },
            RestRoute.Post("/console/settings", RequiredAccess.User, IfOpen(KeyTransfer.SendSettingsAsync)),
            RestRoute.Get("/console/export", RequiredAccess.Keys, IfOpen(FileTransfer.ExportAsync)),
            RestRoute.Post("/console/read", RequiredAccess.User, IfOpen(FileTransfer.ReadAsync)),
            RestRoute.Post("/console/import", RequiredAccess.Keys, IfOpen(KeyTransfer.ImportAsync)),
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
        var (caller, refusal) = await ConsoleCaller.OfAsync(call, node);
        call.Http.Response.ContentType = MediaTypes.Json;
        await using var json = new Utf8JsonWriter(call.Http.Response.BodyWriter, LutraJson.WriterOptions);
        ConsoleCaller.Write(json, call, caller, refusal, hasLab, access.IsLocal(call.Http.Connection));
    }

    private Func<RestCall, Task> IfOpen(Func<RestCall, Task> handle) => call =>
    {
        access.Check(call);
        if (call.Http.Request.Method == "POST")
            CrossSite.Refuse(call.Http.Request);
        return handle(call);
    };

    private static Task SendTreeAsync(RestCall call)
    {
        var query = call.ParseQuery([.. RangeParameters, "delimiter"]);
        var prefix = query.Bytes("prefix", "prefix_base64");
        var from = query.Bytes("from", "from_base64");
        var delimiter = Encoding.UTF8.GetBytes(query.Text("delimiter") ?? "/");
        return KeyTree.SendAsync(call, RangeOf(query), prefix?.Length ?? 0, from, delimiter, Limit(query));
    }

    private static Task SendMatchesAsync(RestCall call)
    {
        var query = call.ParseQuery([.. RangeParameters, "contains"]);
        return KeySearch.SendAsync(call, RangeOf(query), query.Bytes("from", "from_base64"), KeySearch.SearchOf(query), Limit(query));
    }

    private static KeyRange RangeOf(QueryParameters query) => query.Bytes("prefix", "prefix_base64") is { } prefix
        ? KeyRange.Prefix(prefix)
        : new KeyRange(query.Bytes("from", "from_base64") ?? [], query.Bytes("to", "to_base64") ?? []);

    private static int Limit(QueryParameters query) => (int)Math.Clamp(query.Number("limit", EntriesDefault), 1, EntriesMax);
}
