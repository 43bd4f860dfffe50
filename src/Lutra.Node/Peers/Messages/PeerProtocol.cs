namespace Lutra.Node.Peers.Messages;

/// <summary>The supported versions of the peer protocol.</summary>
internal static class PeerProtocol
{
    public const ushort Min = 5;

    public const ushort Max = 5;

    /// <summary>For a peer before protocol <see cref="Min"/> or <see cref="FeatureLevels.Oldest"/>. Both ends log it.</summary>
    public const string UpgradeAdvice =
        "Nodes before 0.6.0 cannot work with this release. Stop all nodes and start them with this release, "
        + "or upgrade them one at a time to 0.10.0 first.";

    /// <summary>Whether a peer with this range has a version in common with this build.</summary>
    public static bool IsSpoken(ushort offeredMin, ushort offeredMax) => offeredMin <= offeredMax && offeredMin <= Max && offeredMax >= Min;
}
