using System.Net;
using Lutra.Node.Model;
using Lutra.Server.Port;

namespace Lutra.Server.Transport.Port;

/// <summary>An address on which a server listens, and what it accepts there: TLS, cleartext or both.</summary>
internal sealed record ServerListener(ListenAddress Address, bool AcceptsTls, bool AcceptsCleartext)
{
    /// <summary>Reads host:port, or a URL whose scheme decides about TLS. Throws <see cref="FormatException"/>.</summary>
    /// <param name="isTlsDefault">Whether an address without a scheme uses TLS.</param>
    public static ServerListener Parse(string text, bool isTlsDefault)
    {
        var url = HttpUrl.TryParse(text) ?? new HttpUrl(isTlsDefault, text);
        return new ServerListener(ListenAddress.Parse(url.Address), url.IsTls, !url.IsTls);
    }

    /// <summary>Whether a socket with this local end belongs to the listener.</summary>
    public bool Covers(IPAddress? ip, int port) => Address.Port == port && (ip is null || Address.Ip switch
    {
        null => IPAddress.IsLoopback(ip),
        var own => own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any) || own.Equals(ip),
    });
}
