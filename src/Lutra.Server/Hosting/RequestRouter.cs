using Lutra.Abstractions.Text;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Etcd.Gateway;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Transport.Port;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Hosting;

/// <summary>
/// Takes every request but gRPC calls: finds its route, checks the route's <see cref="Audience"/> and passes it to its API. No check may
/// read the path itself, because it could read it differently and guard another route than the one that runs.
/// </summary>
/// <param name="certificates">Null without TLS.</param>
internal sealed class RequestRouter(
    RouteTable routes, RestApi rest, EtcdGateway gateway, CertificateCheck? certificates, HostCheck hosts, ClientConnections connections)
{
    public Task HandleAsync(HttpContext http)
    {
        var match = routes.Find(http, mount: "");
        if (certificates?.Refusal(http, match.Audience) is { } refusal)
        {
            Record(http, match, refusal);
            ProblemWriter.Write(http, refusal);
            return Task.CompletedTask;
        }

        return match.Audience != Audience.Peers && rest.Node.Lifecycle.IsAboutToCreate
            ? ServeAfterCreationAsync(http, match)
            : ServeAsync(http, match);
    }

    private void Record(HttpContext http, in RouteMatch match, Problem refusal)
    {
        var client = rest.Accounts.Of(http);
        var call = match.Route?.Name ?? PrintableText.Shorten($"{http.Request.Method} /{match.Target.FirstSegment}");
        AccessRecords.Refuse(rest.Node, call, client, refusal);
        client.CountFailure(match.Route?.Name ?? FailedCalls.UnknownRequest, refusal.Code);
    }

    private async Task ServeAfterCreationAsync(HttpContext http, RouteMatch match)
    {
        await rest.Node.Lifecycle.WaitForCreationAsync(http.RequestAborted);
        await ServeAsync(http, match);
    }

    private Task ServeAsync(HttpContext http, in RouteMatch match)
    {
        connections.BeginRequest(http);
        if (http.Request.Headers.Origin.Count > 0)
            http.Features.Set(hosts);
        if (hosts.Refusal(http.Request) is { } refusal)
        {
            Record(http, match, refusal);
            ProblemWriter.WriteForBrowser(http, refusal);
            return Task.CompletedTask;
        }

        if (match.Audience != Audience.Monitoring && http.Features[typeof(MetricsConnection)] is not null)
        {
            ProblemWriter.Write(http, Problem.NoSuchPath);
            return Task.CompletedTask;
        }

        return match.Path is null && EtcdGateway.Serves(match.Target)
            ? gateway.HandleAsync(http, match.Target)
            : rest.HandleAsync(http, match);
    }
}
