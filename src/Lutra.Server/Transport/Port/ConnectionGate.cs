using Lutra.Node.Admission;
using Lutra.Node.Model.Options;
using Lutra.Server.Logging;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Transport.Port;

/// <summary>Applies the <see cref="ConnectionLimit"/> to Kestrel's connections, and logs those that it closes.</summary>
internal sealed class ConnectionGate : ConnectionLimit.ILog
{
    private readonly ConnectionLimit limit;
    private readonly LogInterval warnings;
    private readonly ILogger logger;

    /// <param name="memory">Null if the process has no memory limit.</param>
    public ConnectionGate(int connectionsMax, ConnectionMemory? memory, TimeProvider time, ILogger logger)
    {
        limit = new ConnectionLimit(connectionsMax, memory, time, this);
        warnings = new LogInterval(time);
        this.logger = logger;
    }

    /// <summary>Connection middleware. The connection must have an account.</summary>
    public ConnectionDelegate Use(ConnectionDelegate next) => async connection =>
    {
        using var admitted = limit.TryAdmit(
            connection.Features.GetRequiredFeature<ClientAccount>(),
            () => connection.Abort(new ConnectionAbortedException("The node has too many connections.")));
        if (admitted is not null)
            await next(connection);
    };

    void ConnectionLimit.ILog.LimitReached(int count, string limitName, int hostCount, string host)
    {
        if (warnings.TryBegin())
            logger.TooManyConnections(count, limitName, hostCount, host);
    }

    void ConnectionLimit.ILog.ProcessStalled(int closed, int count, ClientAccount heaviest) =>
        logger.ConnectionsStallProcess(closed, count, heaviest.Host, heaviest.Accounts.Options.Names[OptionTable.MemoryLimit]);
}
