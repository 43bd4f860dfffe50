using System.Net;
using Lutra.Node.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Calls;

/// <summary>Gives each connection an account with the node.</summary>
internal sealed class ConnectionAccounts(LutraNode node)
{
    public ClientAccounts All => node.Clients;

    /// <summary>Connection middleware that makes the account a feature of the connection.</summary>
    public ConnectionDelegate Use(ConnectionDelegate next) => async connection =>
    {
        using var client = All.Open(AddressOf(connection.RemoteEndPoint as IPEndPoint));
        client.Shed = _ => connection.Abort(new ConnectionAbortedException("The connection holds too much memory."));
        connection.Features.Set(client);
        await next(connection);
    };

    /// <summary>The account of a request. In the web server of a host application, each request has its own.</summary>
    public ClientAccount Of(HttpContext http)
    {
        // The indexer avoids Get<T>, whose generic virtual calls are slow in the native program.
        if (http.Features[typeof(ClientAccount)] is ClientAccount known)
            return known;
        var client = All.Open(AddressOf(http.Connection.RemoteIpAddress is { } ip ? new IPEndPoint(ip, http.Connection.RemotePort) : null));
        client.Shed = _ => http.Abort();
        http.Features.Set(client);
        http.Response.RegisterForDispose(client);
        return client;
    }

    private static string AddressOf(IPEndPoint? remote) =>
        (remote is { Address.IsIPv4MappedToIPv6: true } ? new IPEndPoint(remote.Address.MapToIPv4(), remote.Port) : remote)?.ToString() ?? "unknown";
}
