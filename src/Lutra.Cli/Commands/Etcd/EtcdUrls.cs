using System.Net;
using System.Net.Sockets;
using Lutra.Abstractions;
using Lutra.Cli.Options;
using Lutra.Client;
using Lutra.Node.Model;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>Reads the options of etcd that list URLs.</summary>
internal sealed class EtcdUrls(EtcdSettings settings)
{
    public const string ClientRole = "clients";
    public const string HttpRole = "HTTP";
    public const string MetricsRole = "metrics";
    public const string PeerRole = "peers";

    private const int PartsMax = 100;

    private readonly Dictionary<string, int> freePorts = [];

    /// <summary>The valid URLs of an option, or its default. Refuses the invalid ones.</summary>
    /// <param name="role">Port 0 stands for a free port, the same in all options of a role.</param>
    public HttpUrl[] Read(string flag, string role, params HttpUrl[] otherwise)
    {
        HttpUrl[] urls = [.. Parts(flag).Select(part => Parse(part, role)).OfType<HttpUrl>().Distinct()];
        return urls.Length > 0 ? urls : otherwise;
    }

    /// <summary>As <see cref="Read"/>, without the addresses that another one includes and that could not be bound beside it.</summary>
    public HttpUrl[] ReadListeners(string flag, string role, params HttpUrl[] otherwise)
    {
        var given = Read(flag, role, otherwise).ToLookup(url => url.IsSocket);
        HttpUrl[] tcp = [.. given[false].Select(url => AsInGo(url, given[false])).Distinct()];
        return [.. tcp.Where(url => !tcp.Any(other => other != url && other.IsTls == url.IsTls && Includes(other, url))), .. given[true]];
    }

    /// <summary>The option's place, or its name if it is not set.</summary>
    public string OriginOf(string flag) => settings.Related.GetValueOrDefault(flag)?.Origin ?? $"--{flag}";

    public IEnumerable<Setting> Parts(string flag)
    {
        if (!settings.Related.TryGetValue(flag, out var given))
            return [];
        if (given.Text.AsSpan().Count(',') < PartsMax)
        {
            return given.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(part => given with { Text = part });
        }

        settings.Refuse($"{given.Origin} lists more than {PartsMax} addresses.");
        return [];
    }

    /// <summary>Returns null after refusing an invalid URL.</summary>
    public HttpUrl? Parse(Setting text, string role)
    {
        if (HttpUrl.TryParse(text.Text) is { } url)
            return HostAndPort.Parse(url.Address) is { Port: 0 } any ? url with { Address = $"{any with { Port = FreePort(role) }}" } : url;
        var socket = HttpUrl.TryParseSocket(text.Text);
        if (socket is not null && role is ClientRole or HttpRole)
            return socket;
        settings.Refuse(socket is not null
            ? $"{text.Origin} has {text.Text}, but unix sockets are supported only for clients. Use http://localhost:PORT."
            : $"{text.Origin} has \"{Endpoints.WithoutPassword(text.Text)}\", but must be a URL such as http://10.0.0.1:2379.");
        return null;
    }

    /// <summary>
    /// Go binds 0.0.0.0 for IPv6 too, and only the IPv4 address of localhost. The second matters if another loopback address has the port.
    /// </summary>
    private static HttpUrl AsInGo(HttpUrl url, IEnumerable<HttpUrl> all)
    {
        var (host, port) = HostAndPort.Parse(url.Address);
        HttpUrl[] others = [.. all.Where(other => other.Address != url.Address && HostAndPort.Parse(other.Address).Port == port)];
        return host switch
        {
            "localhost" when others.Any(other => other.IsLoopback) => url with { Address = $"127.0.0.1:{port}" },
            "0.0.0.0" when Socket.OSSupportsIPv6 && others.All(other => other.IsTls == url.IsTls) => url with { Address = $"[::]:{port}" },
            _ => url,
        };
    }

    private static bool Includes(HttpUrl wide, HttpUrl narrow)
    {
        var (outer, inner) = (HostAndPort.Parse(wide.Address), HostAndPort.Parse(narrow.Address));
        return outer.Port == inner.Port && outer.Host != inner.Host
            && (outer.Host == "::" || (outer.Host == "0.0.0.0" && !inner.Host.Contains(':')));
    }

    private int FreePort(string role)
    {
        while (!freePorts.ContainsKey(role))
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            if (((IPEndPoint)listener.LocalEndpoint).Port is var port && !freePorts.ContainsValue(port))
                freePorts[role] = port;
        }

        return freePorts[role];
    }
}
