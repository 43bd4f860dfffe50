using Lutra.Protocol.Cluster;

namespace Lutra.Server.Rest.Replies;

/// <summary>The leader's URL, assuming that it uses the same scheme as this node.</summary>
internal static class LeaderLink
{
    public static LeaderReply Of(LeaderHint leader, string scheme) => new(leader.Label, leader.Label, UrlOf(scheme, leader.Address));

    private static string? UrlOf(string scheme, string? address)
    {
        if (string.IsNullOrEmpty(address))
            return null;
        return address.Contains("://", StringComparison.Ordinal) ? address : $"{scheme}://{address}";
    }
}
