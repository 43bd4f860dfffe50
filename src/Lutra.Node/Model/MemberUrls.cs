using System.Text;

namespace Lutra.Node.Model;

/// <summary>
/// A member as etcd's API shows it. It is stored in the member's attributes as "PEER-URLS CLIENT-URLS NAME", with commas between URLs.
/// </summary>
/// <param name="Peer">At least one.</param>
/// <param name="Name">Empty until the member's node has announced itself; the same holds for <paramref name="Client"/>.</param>
internal sealed record MemberUrls(IReadOnlyList<HttpUrl> Peer, IReadOnlyList<HttpUrl> Client, string Name)
{
    public const int BytesMax = 1024;

    /// <summary>The limit for all members together, so that a configuration still fits into an identity and into a message.</summary>
    public const int ClusterBytesMax = 16 * 1024;

    /// <summary>
    /// The address by which the cluster knows the member. It does not depend on the order of the URLs, so that a node finds the member
    /// that was added for it.
    /// </summary>
    public string PeerAddress =>
        Peer.OrderBy(url => url.IsLoopback).ThenBy(url => url.NormalAddress, StringComparer.Ordinal).First().NormalAddress;

    public bool Fits => Encoding.UTF8.GetByteCount(ToString()) <= BytesMax;

    public static MemberUrls OfPeer(IReadOnlyList<HttpUrl> peer) => new(peer, [], "");

    /// <summary>Null for empty or invalid attributes.</summary>
    public static MemberUrls? TryParse(string attributes) =>
        attributes.Split(' ', 3) is [var peers, var clients, var name] && List(peers) is { Length: > 0 } peer && List(clients) is { } client
        && !peer.Any(url => url.IsSocket)
            ? new MemberUrls(peer, client, name)
            : null;

    /// <summary>Null unless they come from a node that runs with etcd's options, and so takes its peer URLs from them.</summary>
    public static MemberUrls? Announced(string attributes) => TryParse(attributes) is { Name.Length: > 0 } urls ? urls : null;

    public static bool FitTogether(IEnumerable<string> attributes) => attributes.Sum(Encoding.UTF8.GetByteCount) <= ClusterBytesMax;

    // Sorted, as etcd lists them.
    public override string ToString() => $"{Join(Peer)} {Join(Client)} {Name}";

    private static string Join(IEnumerable<HttpUrl> urls) =>
        string.Join(',', urls.Select(url => url.ToString()).Order(StringComparer.Ordinal));

    private static HttpUrl[]? List(string text)
    {
        var parts = text.Split(',', StringSplitOptions.RemoveEmptyEntries);
        HttpUrl[] urls = [.. parts.Select(part => HttpUrl.TryParse(part) ?? HttpUrl.TryParseSocket(part)).OfType<HttpUrl>()];
        return urls.Length == parts.Length && urls.All(url => url.CanBeAdvertised) ? urls : null;
    }
}
