using System.Text.Json;
using Lutra.Node.Api.Reports;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>
/// Asks the other members for their reports. The peer connection decides whether a member is up, and carries its report. Members of
/// releases before 0.4.0 are asked over HTTP.
/// </summary>
internal sealed class MemberReports(Func<LutraNode?> node, HttpReports overHttp)
{
    /// <param name="own">The report of this node.</param>
    public async Task<ReportedMember> AskAsync(
        ClusterMember member, MemberReport own, ReportCaller caller, TimeSpan timeout, CancellationToken stop)
    {
        var seen = ReportedMember.SeenBy(own, member);
        if (!member.HasStarted || seen.IsSilent)
            return seen;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(timeout);
        var peer = own.PeerOf(member);
        try
        {
            var json = (node() is { } local ? await local.Host.Reports.AskAsync(member.Id, caller.IsRoot, deadline.Token) : null)
                ?? await overHttp.AskAsync(member, peer?.Protocol, caller, deadline.Token);
            return new ReportedMember(member, MemberReportJson.Read(json.Span) with { Name = seen.Name });
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return Failed($"It did not respond within {Figures.Millis(timeout.TotalMilliseconds)}.") with { IsSlow = peer is not null };
        }
        catch (HttpRequestException fault)
        {
            return Failed($"The status request failed: {(fault.InnerException ?? fault).Message}");
        }
        catch (ReportUnavailableException refusal)
        {
            return seen with { Fault = refusal.Message };
        }
        catch (JsonException)
        {
            return seen with { Fault = "Its response is not a valid status report." };
        }

        // A server whose store is not a node of this process knows no peer connections, so there the request is the only evidence.
        ReportedMember Failed(string fault) => seen with { Fault = fault, IsSilent = node() is null };
    }
}

/// <param name="Authorization">The caller's Authorization header; empty: none.</param>
internal sealed record ReportCaller(bool IsRoot, string Authorization);
