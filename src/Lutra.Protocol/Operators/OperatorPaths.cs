namespace Lutra.Protocol.Operators;

/// <summary>The paths of reports, of a standby and of the continuous backup. A request to any of them can be repeated.</summary>
internal static class OperatorPaths
{
    public const string Doctor = "/doctor";
    public const string DoctorCluster = "/doctor/cluster";
    public const string Usage = "/usage";
    public const string Clients = "/clients";
    public const string BackupAcknowledge = "/backup/acknowledge";
    public const string Follow = "/follow";
    public const string FollowCompare = "/follow/compare";
    public const string FollowTakeover = "/follow/takeover";
    public const string FollowAbort = "/follow/abort";
    public const string FollowForce = "/follow/force";
}
