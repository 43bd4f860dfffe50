using Lutra.Node.Model;

namespace Lutra.Node.Peers.Messages;

/// <summary>The supported versions of the peer protocol.</summary>
internal static class PeerProtocol
{
    public const ushort Min = 1;

    public const ushort Max = 5;

    /// <summary>From this version on a node gives its state to another that asks for it (<see cref="StateWantedFrame"/>).</summary>
    public const ushort GivesState = 2;

    /// <summary>From this version on a node compares its data with that of others (<see cref="HashWantedFrame"/>).</summary>
    public const ushort ComparesData = 2;

    /// <summary>From this version on members report their lag (<see cref="LagFrame"/>).</summary>
    public const ushort ReportsLag = 3;

    /// <summary>From this version on members share the ages of revisions (<see cref="HistoryAgesFrame"/>).</summary>
    public const ushort SharesHistoryAges = 3;

    /// <summary>From this version on the receiver of a transfer buffers a window of chunks beyond those it requested.</summary>
    public const ushort PipelinesTransfers = 3;

    /// <summary>From this version on members exchange status reports (<see cref="ReportFrame"/>).</summary>
    public const ushort ExchangesReports = 4;

    /// <summary>From this version on members announce that they have reached their quota (<see cref="QuotaFrame"/>).</summary>
    public const ushort AnnouncesQuota = 4;

    /// <summary>From this version on a node checks itself against the evidence of its peers (<see cref="EvidenceFrame"/>).</summary>
    public const ushort KeepsEvidence = 4;

    /// <summary>From this version on members may have attributes, which hold their <see cref="MemberUrls"/>.</summary>
    public const ushort StoresUrls = 4;

    /// <summary>From this version on members agree on the settings of the backup (<see cref="BackupFrame"/>).</summary>
    public const ushort AgreesOnBackup = 4;

    /// <summary>From this version on followers commit what their leader offers (<see cref="Raft.AppendRequest.Offer"/>).</summary>
    public const ushort SupportsOffers = 4;

    /// <summary>From this version on members exchange their measurements (<see cref="LatencyFrame"/>).</summary>
    public const ushort ReportsLatency = 5;

    /// <summary>Whether a peer with this range has a version in common with this build.</summary>
    public static bool IsSpoken(ushort offeredMin, ushort offeredMax) => offeredMin <= offeredMax && offeredMin <= Max && offeredMax >= Min;
}
