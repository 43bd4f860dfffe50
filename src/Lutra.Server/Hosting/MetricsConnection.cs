using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Hosting;

/// <summary>A feature of the connections that a metrics listener has accepted.</summary>
internal sealed class MetricsConnection
{
    public static ConnectionDelegate Use(ConnectionDelegate next) => connection =>
    {
        connection.Features.Set(new MetricsConnection());
        return next(connection);
    };
}
