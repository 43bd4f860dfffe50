using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Node.Api.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor;

/// <summary>The response to <c>GET /doctor/cluster</c>. Like <see cref="MemberReport"/>, it is read by other releases.</summary>
internal sealed record ClusterReply
{
    /// <summary>The member id of the node that responds.</summary>
    public string Asked { get; set; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Cluster { get; set; }

    public string ClusterName { get; set; } = "";

    /// <summary>The report of the node that responds, which may not be a member yet.</summary>
    public MemberReport Node { get; set; } = new();

    public string Headline { get; set; } = "";

    public string Detail { get; set; } = "";

    public ClusterFact[] Facts { get; set; } = [];

    /// <summary>The worst first.</summary>
    public Finding[] Findings { get; set; } = [];

    public MemberReply[] Members { get; set; } = [];

    /// <exception cref="JsonException">The JSON is not such a response.</exception>
    public static ClusterReply Read(JsonElement json) =>
        json.Deserialize(DoctorJson.Format.ClusterReply) is { } reply
        && reply.Facts.Concat<object?>(reply.Findings).Concat(reply.Members).All(item => item is not null)
        && reply.Members.All(member => member.Report is null || MemberReportJson.IsWellFormed(member.Report))
            ? reply
            : throw DoctorJson.Malformed();
}

/// <param name="Name">Empty for a member that was added without one.</param>
/// <param name="IsSilent">The node that responds has no connection with it.</param>
internal sealed record MemberReply(
    string Id, string Name, string PeerAddress = "", string ClientAddress = "", bool IsLearner = false, bool IsLeader = false,
    bool HasStarted = false, bool IsSilent = false, MemberReport? Report = null)
{
    public static MemberReply Of(ReportedMember reported)
    {
        var member = reported.Member;
        return new MemberReply(
            member.Id, member.Label, member.PeerAddress, member.ClientAddress, member.IsLearner, member.IsLeader, member.HasStarted,
            reported.IsSilent, reported.Report);
    }
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ClusterReply))]
[JsonSerializable(typeof(ClientsReply))]
[JsonSerializable(typeof(UsageReply))]
internal sealed partial class DoctorJson : JsonSerializerContext
{
    public static readonly DoctorJson Format = new(MemberReportJson.CreateOptions());

    public static JsonException Malformed() => new("The response is not a valid status report.");
}
