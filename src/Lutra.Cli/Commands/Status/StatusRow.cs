using System.Text.Json.Nodes;
using Lutra.Node.Api.Reports;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Commands.Status;

/// <summary>A row of <c>lutra status</c>. It has either a status or a fault.</summary>
internal sealed record StatusRow(string Address, NodeStatus? Status, LutraException? Fault)
{
    public static readonly string[] Headings = ["address", "node", "role", "term", "leader", "applied", "revision", "health"];

    /// <summary>The member that advertises this address, if it has responded neither there nor elsewhere.</summary>
    public MissingMember? Missing { get; init; }

    /// <summary>The node that passed on the status, or null if it came directly.</summary>
    public string? ReportedBy { get; init; }

    public static StatusRow Failed(string address, string reason) => new(address, null, new LutraException(LutraError.Unavailable, reason));

    public bool IsOf(string? cluster, ClusterMember member) => Status?.Cluster == cluster && Status?.Label == member.Label;

    /// <summary>Takes the status of a missing member from a report, which the members collect over their own connections.</summary>
    public StatusRow CompletedBy(ClusterReply report)
    {
        if (Missing is not var (cluster, member) || cluster != report.Cluster)
            return this;
        return report.Members.FirstOrDefault(reported => reported.Id == member.Id) switch
        {
            { Report: { Hangs: false } own } when RoleOf(own) is { } role =>
                new StatusRow(Address, StatusOf(own, role, report), null) { ReportedBy = report.Node.Name },
            { IsSilent: true } when Fault is not null =>
                Failed(Address, $"{Fault.Message} Node {report.Node.Name} cannot reach it either."),
            _ => this,
        };
    }

    public string[] Cells() => Status is not { } status
        ? [Address, "", "", "", "", "", "", Fault!.Message]
        :
        [
            Address, status.Label, status.Role.ToString(), $"{status.Term}", status.LeaderLabel ?? "none", $"{status.AppliedIndex}",
            $"{status.Revision}", status.Health,
        ];

    public JsonObject Json()
    {
        var json = new JsonObject { ["address"] = Address };
        if (Status is not { } status)
        {
            json["error"] = Fault!.Message;
            return json;
        }

        json["node"] = status.Label;
        json["role"] = status.Role.ToString();
        json["term"] = status.Term;
        json["leader"] = status.LeaderLabel;
        json["commit_index"] = status.CommitIndex;
        json["applied_index"] = status.AppliedIndex;
        json["revision"] = status.Revision.Value;
        json["cluster"] = status.Cluster;
        json["version"] = status.Version;
        if (status.FeatureLevel is { } level)
            json["feature_level"] = level;
        json["health"] = status.Health;
        if (ReportedBy is not null)
            json["reported_by"] = ReportedBy;
        return json;
    }

    private static NodeRole? RoleOf(MemberReport own) =>
        Enum.TryParse<NodeRole>(own.Role?.Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out var role) ? role : null;

    private static NodeStatus StatusOf(MemberReport own, NodeRole role, ClusterReply report) => new(
        own.Name, own.Id, report.Cluster, own.ClusterName, role, own.Term, own.Leader, LeaderAddress: null,
        own.CommitIndex, own.AppliedIndex, own.LastIndex, new Revision(own.Revision), new Revision(own.CompactRevision),
        report.Members.Length, own.Version, own.Health, [.. own.Waiting])
    {
        FeatureLevel = own.FeatureLevel,
    };
}

internal sealed record MissingMember(string? Cluster, ClusterMember Member);
