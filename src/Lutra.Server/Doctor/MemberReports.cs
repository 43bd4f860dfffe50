using System.Text.Json;
using Lutra.Node.Api.Reports;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>Asks the other members for their reports. The peer connection decides whether a member is up, and carries its report.</summary>
internal sealed class MemberReports(LutraNode node)
{
    /// <param name="own">The report of this node.</param>
    public async Task<ReportedMember> AskAsync(
        ClusterMember member, MemberReport own, bool isForRoot, TimeSpan timeout, CancellationToken stop)
    {
        var seen = ReportedMember.SeenBy(own, member);
        if (!member.HasStarted || seen.IsSilent)
            return seen;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(timeout);
        try
        {
            return await node.Host.Reports.AskAsync(member.Id, isForRoot, deadline.Token) is { } json
                ? new ReportedMember(member, MemberReportJson.Read(json.Span) with { Name = seen.Name })
                : seen with { Fault = "It is not connected to this node." };
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            var fault = $"It did not respond within {Figures.Millis(timeout.TotalMilliseconds)}.";
            return seen with { Fault = fault, IsSlow = own.PeerOf(member) is not null };
        }
        catch (JsonException)
        {
            return seen with { Fault = "Its response is not a valid status report." };
        }
    }
}
