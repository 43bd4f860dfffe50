using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Server.Tests.Support;

/// <summary>The REST API, with routes that all throw <see cref="Failure"/>.</summary>
internal sealed class FailingServer : IAsyncDisposable
{
    private readonly LutraNode node;
    private readonly Authenticator authenticator = new(new AuthOptions());
    private readonly WebApplication application;

    private FailingServer(LutraNode node)
    {
        this.node = node;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        application = builder.Build();
        var api = new RestApi(node, authenticator, new RestFaceOptions(), NullLogger.Instance, CancellationToken.None);
        var routes = new RouteTable(RestRoutes.All.Select(route => route with { Handle = _ => throw Failure }));
        application.Run(http => api.HandleAsync(http, routes.Find(http, mount: "")));
    }

    public Exception Failure { get; set; } = new NotSupportedException();

    public Uri Endpoint => new(application.Urls.Single());

    public static async Task<FailingServer> StartAsync()
    {
        var server = new FailingServer(await LutraNode.StartInMemoryAsync());
        await server.application.StartAsync();
        return server;
    }

    public Task<Answer> SendAsync(string method, string target, string headers = "") =>
        RawHttp.SendAsync(Endpoint.Port, method, target, headers);

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        authenticator.Dispose();
        await node.DisposeAsync();
    }
}
