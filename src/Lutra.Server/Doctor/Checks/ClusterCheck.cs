using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds what is wrong with a cluster, or soon will be, from the reports of its members.</summary>
internal static class ClusterCheck
{
    /// <returns>The worst first.</returns>
    public static IReadOnlyList<Finding> Run(ClusterView cluster)
    {
        Finding[] found =
        [
            .. LeaderCheck.Of(cluster),
            .. RefusalCheck.Of(cluster),
            .. MemberCheck.Of(cluster),
            .. AddressCheck.Of(cluster),
            .. LatencyCheck.Of(cluster),
            .. ElectionCheck.Of(cluster),
            .. ProgressCheck.Of(cluster),
            .. ClientCheck.Of(cluster),
            .. SpaceCheck.Of(cluster),
            .. QuotaCheck.Of(cluster),
            .. CacheCheck.Of(cluster),
            .. TlsCheck.Of(cluster),
            .. CertificateNameCheck.Of(cluster),
            .. IssuerCheck.Of(cluster),
            .. DataCheck.Of(cluster),
            .. RevisionCheck.Of(cluster),
            .. SettingsCheck.Of(cluster),
            .. SnapshotCheck.Of(cluster),
            .. BackupCheck.Of(cluster),
            .. FollowCheck.Of(cluster),
            .. SavedCopyCheck.Of(cluster),
        ];
        return [.. found.OrderBy(finding => finding.Level)];
    }
}
