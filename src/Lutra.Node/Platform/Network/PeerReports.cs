using System.Text;

namespace Lutra.Node.Platform.Network;

/// <summary>Serves the node's status report over HTTP at its peer address, where members of 0.3.0 ask for it.</summary>
internal sealed class PeerReports
{
    public const string Path = "/doctor/node";

    /// <summary>A peer sends this header if its caller may see the names of clients.</summary>
    public const string NamesClientsHeader = "Lutra-Names-Clients";

    /// <summary>Writes the report as JSON, with or without the names of clients. Null unless the node has a server.</summary>
    public Func<bool, CancellationToken, Task<byte[]>>? Source { get; set; }

    /// <summary>The HTTP response to a request for the report, or null. Blocks the thread of the handshake.</summary>
    public byte[]? Respond(string head)
    {
        if (Source is not { } source || UpgradeHandshake.FirstLine(head) != $"GET {Path} HTTP/1.1")
            return null;
        using var timeout = new CancellationTokenSource(UpgradeHandshake.Timeout);
        var body = source(head.Contains($"\r\n{NamesClientsHeader}:", StringComparison.OrdinalIgnoreCase), timeout.Token).GetAwaiter().GetResult();
        return [.. Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n"), .. body];
    }
}
