using System.Text;

namespace Lutra.Node.Platform.Network;

/// <summary>
/// The HTTP exchange that opens a peer connection: <c>GET {prefix}/raft/stream</c> with <c>Upgrade: lutra-raft</c>, answered by 101.
/// After it the connection carries frames. Neither head may exceed <see cref="HeadBytesMax"/>.
/// </summary>
internal static class UpgradeHandshake
{
    public const int HeadBytesMax = 4096;
    public const string Path = "/raft/stream";
    public const string Protocol = "lutra-raft";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static readonly byte[] Accepted = Encoding.ASCII.GetBytes($"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: {Protocol}\r\n\r\n");

    public static readonly byte[] NotFound = Encoding.ASCII.GetBytes(
        $"HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: {NotFoundText.Length}\r\n\r\n{NotFoundText}");

    private static readonly byte[] RequestStart = Encoding.ASCII.GetBytes($"GET {Path} ");
    private static readonly byte[] AlpnEntry = [(byte)Protocol.Length, .. Encoding.ASCII.GetBytes(Protocol)];

    private const string NotFoundText = "This address accepts only connections from Lutra peers.\n";

    /// <summary>The value of <see cref="Environment.TickCount64"/> at which a handshake that starts now times out.</summary>
    public static long DeadlineMillis => Environment.TickCount64 + (long)Timeout.TotalMilliseconds;

    private static ReadOnlySpan<byte> EndOfHead => "\r\n\r\n"u8;

    public static byte[] Request(string prefix, string address) => Encoding.ASCII.GetBytes(
        $"GET {prefix}{Path} HTTP/1.1\r\nHost: {address}\r\nConnection: Upgrade\r\nUpgrade: {Protocol}\r\n\r\n");

    /// <summary>Whether this is the request that opens a peer connection, under any prefix.</summary>
    public static bool IsRequest(string head)
    {
        var parts = FirstLine(head).Split(' ');
        return parts is ["GET", var target, "HTTP/1.1"] && target.EndsWith(Path, StringComparison.Ordinal) && AsksForPeers(head);
    }

    /// <summary>Whether the first bytes of a connection claim to come from a peer, with or without TLS.</summary>
    public static bool IsFromPeer(ReadOnlySpan<byte> first) => first is [PeerStream.TlsHandshake, ..]
        ? first.IndexOf(AlpnEntry) >= 0
        : first.StartsWith(RequestStart) && first.EndsWith(EndOfHead) && IsRequest(Encoding.Latin1.GetString(first));

    /// <summary>Whether this is the response that opens a peer connection.</summary>
    public static bool IsAccepted(string head) => FirstLine(head).StartsWith("HTTP/1.1 101 ", StringComparison.Ordinal) && AsksForPeers(head);

    public static string FirstLine(string head) => head[..head.IndexOf("\r\n", StringComparison.Ordinal)];

    /// <summary>Reads an HTTP head including its empty line. Null if it exceeds <see cref="HeadBytesMax"/> or the stream ends.</summary>
    /// <returns>The head and any bytes received after it.</returns>
    public static (string Head, byte[] Behind)? ReadHead(Stream stream)
    {
        var buffer = new byte[HeadBytesMax];
        var filled = 0;
        while (filled < buffer.Length)
        {
            var count = stream.Read(buffer.AsSpan(filled));
            if (count == 0)
                return null;

            // The end marker may be split between two reads.
            var from = Math.Max(0, filled - EndOfHead.Length);
            filled += count;
            var end = buffer.AsSpan(from, filled - from).IndexOf(EndOfHead);
            if (end >= 0)
            {
                end += from + EndOfHead.Length;
                return (Encoding.Latin1.GetString(buffer, 0, end), buffer[end..filled]);
            }
        }

        return null;
    }

    private static bool AsksForPeers(string head)
    {
        var upgrades = false;
        var toPeers = false;
        foreach (var line in head.Split("\r\n")[1..])
        {
            var colon = line.IndexOf(':');
            if (colon < 0)
                continue;

            var value = line[(colon + 1)..].Trim();
            if (line[..colon].Equals("Connection", StringComparison.OrdinalIgnoreCase))
                upgrades |= value.Split(',').Any(option => option.Trim().Equals("upgrade", StringComparison.OrdinalIgnoreCase));
            else if (line[..colon].Equals("Upgrade", StringComparison.OrdinalIgnoreCase))
                toPeers |= value.Equals(Protocol, StringComparison.OrdinalIgnoreCase);
        }

        return upgrades && toPeers;
    }
}
