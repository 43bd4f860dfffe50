using Lutra.Abstractions.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>
/// The leader's check of puts against the quotas of their prefixes. Only an estimate can refuse a put, because the accepted bytes may have
/// replaced others. They bound the overshoot instead: once they could fill the quota and its margin, puts wait for an estimate.
/// Until this leader has an estimate, it admits puts only while the bound is below the quota, so elections do not add to the margin.
/// A full prefix still accepts puts that do not enlarge it. Loop only.
/// </summary>
internal sealed class PrefixQuotas(QuotaAccounts accounts, GrowthLookups lookups)
{
    /// <summary>The margin is a tenth of the quota.</summary>
    private const int MarginDivisor = 10;

    private readonly List<QuotaPut> puts = [];

    /// <summary>The reason to refuse or postpone a command, or null.</summary>
    public ForwardResult? RefusalOf(ReadOnlyMemory<byte> command)
    {
        accounts.Refresh();
        if (accounts.All.Length == 0)
            return null;
        var decoded = CommandCodec.DecodeWithBody(command, verifiesValues: false);
        if (CommandTraits.Of(decoded.Command).Operation is not { } operation)
            return null;
        Collect(operation);
        var refusal = RefusalOfPuts(decoded.Envelope.Proposal);
        if (refusal is null)
            puts.ForEach(static put => put.Account.AcceptedBytes += KeyUsage.OfPut(put.Key.Length, put.StoredBytes));
        puts.Clear();
        return refusal;
    }

    private ForwardResult? RefusalOfPuts(ProposalId request)
    {
        var isAnyFull = false;
        foreach (var (account, _, _) in puts)
        {
            if (IsFull(account))
                isAnyFull = true;
            else if (MustWait(account))
                return Later($"The leader is estimating whether the prefix {PrintableText.Of(account.Quota.Prefix)} is within its quota.");
        }

        if (!isAnyFull)
            return null;
        if (lookups.TakeOrBegin(request, puts) is not { } growing)
            return Later("The leader is checking whether the write enlarges a prefix that has reached its quota.");
        return Array.Find(growing, IsFull) is not { } full ? null : new ForwardResult(
            LutraError.QuotaExceeded,
            $"The prefix {PrintableText.Of(full.Quota.Prefix)} uses {full.Estimate!.Bytes} bytes, and its quota is {full.Quota.Bytes}. "
            + "Nothing was changed. Delete keys there, or raise the quota, to resume writes.");
    }

    // The sender repeats a write with this error after a heartbeat interval, and holds up no other write meanwhile.
    private static ForwardResult Later(string reason) => new(LutraError.Unavailable, $"{reason} Nothing was changed; try again.");

    /// <summary>Also asks for an estimate, unless the put only has to wait until the backlog is applied.</summary>
    private bool MustWait(QuotaAccount account)
    {
        var isCurrent = accounts.IsCurrent(account);
        var roomBytes = account.Quota.Bytes - accounts.BytesMax(account);
        var needsEstimate = isCurrent ? -roomBytes > account.Quota.Bytes / MarginDivisor : roomBytes <= 0;
        account.IsAwaited |= needsEstimate;
        return needsEstimate || (!isCurrent && accounts.BacklogBytesMax() >= roomBytes);
    }

    private bool IsFull(QuotaAccount account) => accounts.IsCurrent(account) && account.Estimate!.Bytes >= account.Quota.Bytes;

    // The leader cannot know which branch of a transaction will run.
    private void Collect(Operation operation)
    {
        if (operation is PutOperation { IgnoreValue: false } put && accounts.Find(put.Key.Span) is { } account)
            puts.Add(new QuotaPut(account, put.Key, CompressedValue.EncodingOf(put.Value).Bytes.Length));
        if (operation is not TransactionOperation transaction)
            return;
        foreach (var inner in transaction.Then)
            Collect(inner);
        foreach (var inner in transaction.Else)
            Collect(inner);
    }
}
