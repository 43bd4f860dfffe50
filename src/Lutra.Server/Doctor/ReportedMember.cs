using System.Globalization;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;

namespace Lutra.Server.Doctor;

/// <summary>A member with what it reported of itself.</summary>
/// <param name="Report">Null if it gave none.</param>
/// <param name="Fault">Why a member that is connected gave no report.</param>
internal sealed record ReportedMember(ClusterMember Member, MemberReport? Report, string? Fault = null)
{
    public string Name => Member.Label.Length > 0 ? Member.Label : Member.PeerAddress;

    /// <summary>The node that was asked has no connection with this member.</summary>
    public bool IsSilent { get; init; }

    /// <summary>The member is connected, but its report did not arrive in time.</summary>
    public bool IsSlow { get; init; }

    /// <summary>The node that writes the report.</summary>
    /// <param name="standing">Null: the store is not a node of this process.</param>
    public static ReportedMember Own(NodeStanding? standing, IReadOnlyList<ClusterMember> members, MemberReport report)
    {
        var id = standing?.Member.ToString("x", CultureInfo.InvariantCulture);
        var member = members.FirstOrDefault(member => id is null ? member.Label == report.Name : member.Id == id)
            ?? new ClusterMember(report.Id, report.Name, "", "", IsLearner: false, HasStarted: true, IsLeader: false);
        return new ReportedMember(member, report);
    }

    /// <summary>A member without a report, as the connections of <paramref name="own"/> show it.</summary>
    public static ReportedMember SeenBy(MemberReport own, ClusterMember member) =>
        new(member, null) { IsSilent = own.PeerOf(member) is { Connected: false } };
}
