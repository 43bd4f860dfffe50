using System.Buffers;
using System.Globalization;
using Lutra.Keyspace.Snapshots;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Snapshots;

/// <summary>
/// Sends the whole store at one revision as a snapshot file. The file has checksums, so that a truncated download is noticed.
/// </summary>
internal static class SnapshotRoutes
{
    public static RestRoute[] All => [RestRoute.Get("/snapshot", RequiredAccess.Root, SendAsync) with { IsLongRunning = true }];

    private static async Task SendAsync(RestCall call)
    {
        var consistency = call.ParseQuery(["consistency"]).Consistency();
        var waits = !QueryParameters.ParseFlag(call.Http.Request.Headers[LutraHeaders.NoWait], "header", LutraHeaders.NoWait);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Api.Stopping);
        using var memory = await call.Client.ReserveSnapshotAsync(waits, either.Token);
        await using var pieces = call.Node.SnapshotAsync(consistency, either.Token).GetAsyncEnumerator(either.Token);

        // Read the first piece before the answer starts, so that a refusal still gets its own status.
        if (!await pieces.MoveNextAsync())
            throw new InvalidOperationException("The snapshot stream is empty.");
        var response = call.Http.Response;
        var revision = SnapshotHeader.Read(pieces.Current.Span, "snapshot").Revision;
        response.ContentType = MediaTypes.Bytes;
        response.Headers.CacheControl = "no-store";
        response.Headers.ContentDisposition = string.Create(CultureInfo.InvariantCulture, $"attachment; filename=\"lutra-{revision.Value}.snapshot\"");
        call.SetRevision(revision);
        if (call.Http.Request.Method == "HEAD")
            return;

        // Each write waits until the client has read enough, so that nothing piles up in memory.
        var output = new RestOutput(response, MediaTypes.Bytes);
        do
            output.Body.Write(pieces.Current.Span);
        while (await output.FlushAsync(memory, either.Token) && await pieces.MoveNextAsync());
    }
}
