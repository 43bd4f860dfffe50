using Lutra.Node.Model.Options;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;
using Lutra.Server.Transport.Port;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.WebConsole;

/// <summary>
/// Closes the console on addresses that other machines can reach, unless they use TLS and the cluster requires users to sign in.
/// </summary>
/// <param name="trustsNetwork">
/// The API is open to that network anyway. A browser that asks for localhost has then come through a forwarded port, as that of a
/// container, and sends no password across the network itself.
/// </param>
internal sealed class ConsoleAccess(ServerAddresses addresses, LutraNode node, bool trustsNetwork)
{
    private OptionNames Names => node.Options.Names;

    /// <summary>Why the console is closed for this request, and how to open it; null if it is open.</summary>
    public string? Fault(RestCall call)
    {
        var asksForLocalhost = call.Http.Request.Host.Host is "localhost" or "127.0.0.1" or "[::1]";
        if (IsLocal(call.Http.Connection) || (trustsNetwork && asksForLocalhost && node.Options.Mode != NodeMode.Etcd))
            return null;
        if (call.Http.Features.Get<CallerCertificate>() is null)
        {
            return "Other machines can reach this address, so the console needs TLS "
                + $"({Names[OptionTable.CertFile]} and {Names[OptionTable.KeyFile]}) and authentication.";
        }

        return node.Auth.IsEnabled
            ? null
            : "Other machines can reach this address, so the console needs authentication: add a user named root and run 'lutra auth enable'.";
    }

    public void Check(RestCall call)
    {
        if (Fault(call) is { } fault)
            throw new RefusedException(new Problem(StatusCodes.Status403Forbidden, ProblemCodes.Denied, "The console is not available at this address", fault));
    }

    // A connection that was handed over may not know its port: then every address must be local.
    public bool IsLocal(ConnectionInfo connection)
    {
        var matching = addresses.Clients.Where(listener => listener.Covers(connection.LocalIpAddress, connection.LocalPort)).ToArray();
        return (matching.Length > 0 ? matching : addresses.Clients).All(listener => listener.Address.IsLoopback);
    }
}
