using System.Net;
using Lutra.Abstractions;
using Lutra.Server;
using Lutra.Server.Logging;
using Lutra.Server.Tls;
using Lutra.Tls;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Node;

/// <summary>The options of the server at <see cref="LutraNodeSettings.ClientAddress"/>.</summary>
internal static class ServerSettings
{
    /// <exception cref="InvalidOperationException">The program runs without ASP.NET Core.</exception>
    public static LutraServerOptions ToOptions(LutraNodeSettings settings, LutraNodeOptions node, ILoggerFactory logging)
    {
        // The package does not require it, so that workers still run on the base runtime.
        if (Type.GetType("Microsoft.AspNetCore.Builder.WebApplication, Microsoft.AspNetCore") is null)
        {
            throw new InvalidOperationException(
                "ClientAddress needs ASP.NET Core. Add <FrameworkReference Include=\"Microsoft.AspNetCore.App\" /> to the project.");
        }

        return LutraServerOptions.Of(node.Values) with
        {
            Address = ListenAddressOf(settings.ClientAddress!),
            Tls = settings.CertFile is null ? null : new ServerTlsOptions
            {
                Files = new TlsFiles(settings.CertFile, settings.KeyFile, settings.TrustedCaFile),
                ClientCertificateRequired = settings.ClientCertAuth,
            },
            Logging = LogOutput.Open(LogLevel.Trace, new HostLogs(logging)),
        };
    }

    private static string ListenAddressOf(string address)
    {
        var (host, port) = HostAndPort.Parse(address);
        return host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || IPAddress.TryParse(host, out _) ? address : $"{IPAddress.Any}:{port}";
    }

    /// <summary>Passes the server's log to the host, behind the filter that drops the web server's routine lines.</summary>
    private sealed class HostLogs(ILoggerFactory logging) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => logging.CreateLogger(categoryName);

        public void Dispose()
        {
        }
    }
}
