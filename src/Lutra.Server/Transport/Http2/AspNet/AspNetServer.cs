using Lutra.Server.Logging;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Transport.Http2.AspNet;

/// <summary>Wraps Kestrel to get the application that it runs, so that HTTP/2 requests enter the same pipeline, tracing included.</summary>
internal sealed class AspNetServer(IServer kestrel, ILogger logger) : IServer
{
    private Func<IFeatureCollection, AspNetResponse, Task> process = null!;

    public IFeatureCollection Features => kestrel.Features;

    public static void Register(IServiceCollection services)
    {
        var kestrel = services.Last(static service => service.ServiceType == typeof(IServer));
        services.AddSingleton<IServer>(provider => new AspNetServer(
            (IServer)ActivatorUtilities.CreateInstance(provider, kestrel.ImplementationType!), provider.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Server")));
    }

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull
    {
        process = (features, response) => ProcessAsync(application, features, response);

        // These come from ASPNETCORE_URLS, and are meant for the application's own server. Kestrel would warn that it overrides them.
        Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Clear();
        return kestrel.StartAsync(application, cancellationToken);
    }

    public Task ProcessAsync(IFeatureCollection features, AspNetResponse response) => process(features, response);

    public Task StopAsync(CancellationToken cancellationToken) => kestrel.StopAsync(cancellationToken);

    public void Dispose() => kestrel.Dispose();

    private async Task ProcessAsync<TContext>(IHttpApplication<TContext> application, IFeatureCollection features, AspNetResponse response)
        where TContext : notnull
    {
        var context = application.CreateContext(features);
        Exception? failure = null;
        try
        {
            await application.ProcessRequestAsync(context);
            await response.EndAsync();
        }
        catch (Exception unhandled)
        {
            failure = unhandled;
            logger.RequestFailed(features.GetRequiredFeature<IHttpRequestFeature>().Method, unhandled);
        }

        await response.CleanUpAsync();
        application.DisposeContext(context, failure);
    }
}
