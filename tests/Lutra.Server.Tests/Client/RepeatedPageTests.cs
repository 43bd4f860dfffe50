using System.Text;
using Lutra.Client;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Client;

public sealed class RepeatedPageTests(AuthNode node) : IClassFixture<AuthNode>
{
    private readonly string prefix = node.Name() + "/";

    [Theory]
    [InlineData("/undo", "already_undone")]
    [InlineData("/undo", "changed_since")]
    [InlineData("/revert", "already_undone")]
    [InlineData("/revert", "changed_since")]
    public async Task A_page_whose_response_was_lost_reports_what_its_first_attempt_wrote(string path, string repeatFinds)
    {
        await node.Node.PutExpiringAsync(Put("leased", "old"), TimeSpan.FromMinutes(10));
        var good = await WriteAsync("old", "overwritten", "repaired", "theirs");
        var bad = await WriteAsync("bad", "created", "leased", "overwritten", "repaired", "theirs");
        await WriteAsync("old", "repaired");
        var last = await WriteAsync("newer", "theirs");

        await using var server = await LoseFirstResponseAsync(path, repeatFinds);
        await using var client = PatientClient.Connect(server.Urls.First(), LutraTransport.Rest, new("both", AuthNode.Password));
        var revert = new RevertRequest(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), good) { Until = bad, DropEndedLeases = true };
        var actions = path == "/undo"
            ? client.History.UndoAsync(new UndoRequest(bad) { DropEndedLeases = true }).Select(item => item.Action)
            : client.History.RevertAsync(revert).Select(item => item.Action);

        var repaired = repeatFinds == "already_undone" ? UndoAction.AlreadyUndone : UndoAction.ChangedSince;
        Assert.Equal(
            [UndoAction.Delete, UndoAction.RestoreWithoutLease, UndoAction.Restore, repaired, UndoAction.ChangedSince],
            await actions.ToListAsync());
        Assert.Equal(last.Next, node.Node.Revision);
    }

    /// <param name="repeatFinds">What later responses say of undone keys. It is changed_since when two attempts overlap.</param>
    private async Task<WebApplication> LoseFirstResponseAsync(string path, string repeatFinds)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        var attempts = 0;
        server.UseWhen(http => http.Request.Path == path, branch => branch.Use(async (HttpContext http, RequestDelegate next) =>
        {
            var connection = http.Response.Body;
            using var response = new MemoryStream();
            http.Response.Body = response;
            await next(http);
            await http.Response.BodyWriter.FlushAsync();
            http.Response.Body = connection;
            http.Response.ContentLength = null;
            var text = Encoding.UTF8.GetString(response.ToArray()).Replace("already_undone", repeatFinds, StringComparison.Ordinal);
            if (Interlocked.Increment(ref attempts) == 1)
                http.Abort();
            else
                await http.Response.WriteAsync(text);
        }));
        server.MapLutra(node.Node).AllowAnonymous();
        await server.StartAsync();
        return server;
    }

    private async Task<Revision> WriteAsync(string value, params string[] names) =>
        (await node.Node.TransactAsync(new TransactionOperation([], [.. names.Select(name => Put(name, value))], []))).Revision;

    private PutOperation Put(string name, string value) => new(Encoding.UTF8.GetBytes(prefix + name), Encoding.UTF8.GetBytes(value));
}
