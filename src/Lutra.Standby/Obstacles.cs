using Google.Protobuf;
using Lutra.Node.Model.Options;
using Lutra.Server.Text;
using Lutra.Standby.Takeover;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>Finds what would stop a takeover, or would fail the source's clients after it.</summary>
internal sealed class Obstacles(SourceLink link)
{
    // etcd's gRPC server accepts messages that are this much longer than its limit for requests.
    private const int GrpcAllowanceBytes = 512 * 1024;

    private readonly LutraNodeOptions options = link.Context.Node.Options;
    private string[]? ofLimits;

    public async Task<string[]> FindAsync(CancellationToken stop)
    {
        List<string> found = [.. ofLimits ??= await OfLimitsAsync(stop)];
        var status = await link.Member.StatusAsync(stop);
        if (options.QuotaBytes > 0 && Math.Max(status.DbSizeQuota, status.DbSizeInUse) is var needed && needed > options.QuotaBytes)
            found.Add($"The source may hold {Figures.Size(needed)}, which is more than {options.Names[OptionTable.Quota]}.");
        if (!SourceStatus.CorruptAlarms(status).All(link.Context.State.Owns))
            found.Add(TakeoverPlan.ForeignAlarm);
        return [.. found];
    }

    // etcd does not report its limits, so it is sent transactions that only read, and that are just too large for this cluster.
    private async Task<string[]> OfLimitsAsync(CancellationToken stop)
    {
        var read = new V3.RequestOp { RequestRange = new V3.RangeRequest { Key = SourceMember.FirstKey, Serializable = true } };
        var (many, large) = (new V3.TxnRequest(), new V3.TxnRequest { Success = { read } });
        many.Failure.AddRange(Enumerable.Repeat(read, options.TransactionOperationsMax + 1));
        large.Compare.Add(new V3.Compare
        {
            Key = SourceMember.FirstKey,
            Target = V3.Compare.Types.CompareTarget.Value,
            Value = UnsafeByteOperations.UnsafeWrap(new byte[options.RequestSizeBytesMax + GrpcAllowanceBytes]),
        });
        List<string> found = [];
        if (await AcceptsAsync(many, stop))
            found.Add($"The source accepts longer transactions than {options.Names[OptionTable.MaxTxnOps]} allows here.");
        if (await AcceptsAsync(large, stop))
            found.Add($"The source accepts larger requests than {options.Names[OptionTable.MaxRequestBytes]} allows here.");
        return [.. found];
    }

    private async Task<bool> AcceptsAsync(V3.TxnRequest request, CancellationToken stop)
    {
        try
        {
            await link.Member.TransactAsync(request, stop);
            return true;
        }
        catch (LutraException)
        {
            // A server may reset the stream of a request that is too large, so any failure counts as a refusal.
            return false;
        }
    }
}
