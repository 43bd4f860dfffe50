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
/// A full prefix still accepts puts that do not enlarge it, and those within its <see cref="LockAllowance"/>. Loop only.
/// </summary>
internal sealed class PrefixQuotas(QuotaAccounts accounts, GrowthLookups lookups)
{
    /// <summary>The margin is a tenth of the quota.</summary>
    private const int MarginDivisor = 10;

    /// <summary>An undo or a revert may fill this multiple of the quota, because it can restore keys before it deletes others.</summary>
    private const int RevertFactor = 2;

    // Those of the command that is being checked.
    private readonly List<(QuotaAccount Account, PutOperation Put)> puts = [];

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
        var refusal = RefusalOfPuts(decoded.Envelope.Proposal, decoded.Command is WriteCommand { IsRevert: true } ? RevertFactor : 1);
        if (refusal is null)
            puts.ForEach(static each => each.Account.AcceptedBytes += KeyUsage.OfPut(each.Put.Key.Length, StoredBytesOf(each.Put)));
        puts.Clear();
        return refusal;
    }

    private ForwardResult? RefusalOfPuts(ProposalId request, int factor)
    {
        var isAnyFull = false;
        foreach (var (account, _) in puts)
        {
            if (IsFull(account, factor))
                isAnyFull = true;
            else if (MustWait(account, factor))
                return Later($"The leader is estimating whether the prefix {PrintableText.Of(account.Quota.Prefix)} is within its quota.");
        }

        return isAnyFull ? RefusalWhenFull(request, puts.FindAll(each => IsFull(each.Account, factor))) : null;
    }

    private ForwardResult? RefusalWhenFull(ProposalId request, List<(QuotaAccount Account, PutOperation Put)> excess)
    {
        var first = excess[0].Account;
        if (excess.TrueForAll(each => each.Account == first && LockAllowance.Covers(each.Put))
            && first.Allowance.TryCharge(excess.Select(each => each.Put)))
            return null;
        var sizes = puts.Select(each => new QuotaPut(each.Account, each.Put.Key, StoredBytesOf(each.Put)));
        if (lookups.TakeOrBegin(request, sizes) is not { } growing)
            return Later("The leader is checking whether the write enlarges a prefix that has reached its quota.");
        return Array.Find(growing, account => excess.Exists(each => each.Account == account)) is not { } full ? null : new ForwardResult(
            LutraError.QuotaExceeded,
            $"The prefix {PrintableText.Of(full.Quota.Prefix)} has reached its quota of {full.Quota.Bytes} bytes. "
            + "Nothing was changed. Delete keys there, or raise the quota, to resume writes.");
    }

    // The sender repeats a write with this error after a heartbeat interval, and holds up no other write meanwhile.
    private static ForwardResult Later(string reason) => new(LutraError.Unavailable, $"{reason} Nothing was changed; try again.");

    /// <summary>Also asks for an estimate, unless the put only has to wait until the backlog is applied.</summary>
    private bool MustWait(QuotaAccount account, int factor)
    {
        var isCurrent = accounts.IsCurrent(account);
        var roomBytes = LimitOf(account, factor) - accounts.BytesMax(account);
        var needsEstimate = isCurrent ? -roomBytes > account.Quota.Bytes / MarginDivisor : roomBytes <= 0;
        account.IsAwaited |= needsEstimate;
        return needsEstimate || (!isCurrent && accounts.BacklogBytesMax() >= roomBytes);
    }

    private bool IsFull(QuotaAccount account, int factor) =>
        accounts.IsCurrent(account) && account.Estimate!.Bytes >= LimitOf(account, factor);

    private static long LimitOf(QuotaAccount account, int factor) => Math.Min(account.Quota.Bytes, long.MaxValue / factor) * factor;

    private static int StoredBytesOf(PutOperation put) => CompressedValue.EncodingOf(put.Value).Bytes.Length;

    // The leader cannot know which branch of a transaction will run.
    private void Collect(Operation operation)
    {
        if (operation is PutOperation { IgnoreValue: false } put && accounts.Find(put.Key.Span) is { } account)
            puts.Add((account, put));
        if (operation is not TransactionOperation transaction)
            return;
        foreach (var inner in transaction.Then)
            Collect(inner);
        foreach (var inner in transaction.Else)
            Collect(inner);
    }
}
