using System.Net;
using Lutra.Abstractions;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Prevents DNS rebinding. A site that points its own name at the node has the same origin as the node, so <see cref="CrossSite"/> admits
/// its pages, and only the <c>Host</c> header reveals them. Other programs may send any host. With TLS the browser checks the name itself.
/// </summary>
internal sealed class HostCheck
{
    private readonly string[] allowed;
    private readonly bool allowsAny;
    private readonly LutraNodeOptions node;

    /// <param name="node">Its advertised names are allowed too.</param>
    /// <exception cref="ArgumentException">An entry is not a host name.</exception>
    public HostCheck(IReadOnlyList<string> allowedHosts, LutraNodeOptions node)
    {
        Option = node.Names[OptionTable.AllowedHosts];
        if (AllowedHostList.Errors(allowedHosts, Option).FirstOrDefault() is { } error)
            throw new ArgumentException(error);
        allowed = [.. allowedHosts.Select(NameOf)];
        allowsAny = allowedHosts.Contains(AllowedHostList.Any);
        this.node = node;
    }

    public string Option { get; }

    /// <summary>Returns null if the request may proceed.</summary>
    public Problem? Refusal(HttpRequest request)
    {
        if (allowsAny || request.IsHttps || !BrowserRequest.Matches(request.Headers))
            return null;

        // HttpRequest.Host would decode punycode, and throw if it is invalid.
        var host = NameOf(request.Headers.Host.ToString());
        return IsAllowed(host) ? null : new Problem(
            StatusCodes.Status403Forbidden, ProblemCodes.Denied, "Host not allowed",
            $"Browsers cannot use this node under the name {Quoted.Of(host)}, because a web site could have pointed that name here "
            + $"(DNS rebinding). Use localhost or an IP address. If the name is yours, add it to {Option}.");
    }

    /// <summary>Whether a page whose origin differs from the <c>Host</c> header is this node's own, behind a proxy.</summary>
    public bool IsProxy(Uri origin, HttpRequest request) => (string?)request.Headers["Sec-Fetch-Site"] switch
    {
        "same-origin" => allowsAny || IsAllowed(NameOf(origin.Authority)),

        // Browsers do not send the header to http:// names, so only a name that the operator has listed will do.
        null => allowed.Contains(NameOf(origin.Authority)),
        _ => false,
    };

    private bool IsAllowed(string host) => IsIndependentOfDns(host) || allowed.Contains(host) || IsAdvertised(host);

    // RFC 6761 reserves localhost and the names below it for loopback.
    private static bool IsIndependentOfDns(string host) =>
        host == "localhost" || host.EndsWith(".localhost", StringComparison.Ordinal) || IPAddress.TryParse(host, out _);

    private bool IsAdvertised(string host) => host == NameOf(node.Address) || host == NameOf(node.EffectivePeerAddress);

    // The port is ignored, because tunnels and containers change it.
    private static string NameOf(string address) => HostAndPort.Split(address).Host.TrimEnd('.').ToLowerInvariant();
}
