using Lutra.Keyspace;
using Lutra.Keyspace.Commands;
using Lutra.Node.Peers;

namespace Lutra.Node.Maintenance;

/// <summary>
/// The leader's check of puts against the quotas of their prefixes. Only an estimate can refuse a put, because the accepted bytes may have
/// replaced others. They bound the overshoot instead: once they could fill the quota and its margin, puts wait for an estimate.
/// A full prefix still accepts puts that do not enlarge it. Loop only.
/// </summary>
internal sealed class PrefixQuotas(QuotaMeter meter, GrowthLookups lookups)
{
    /// <summary>The margin is a tenth of the quota.</summary>
    private const int MarginDivisor = 10;

    // The sender repeats a write with this error after a heartbeat interval, and holds up no other write meanwhile.
    private static readonly ForwardResult Later = new(LutraError.Unavailable, "The use of a quota is being estimated.");

    private readonly List<QuotaPut> puts = [];

    /// <summary>The reason to refuse or postpone a command, or null.</summary>
    public ForwardResult? RefusalOf(ReadOnlyMemory<byte> command)
    {
        var accounts = meter.Accounts;
        if (accounts.Length == 0)
            return null;
        var decoded = CommandCodec.DecodeWithBody(command, verifiesValues: false);
        if (CommandTraits.Of(decoded.Command).Operation is not { } operation)
            return null;
        Collect(operation, accounts);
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
            else if (!meter.IsCurrent(account) || account.BytesMax - account.Quota.Bytes > account.Quota.Bytes / MarginDivisor)
            {
                account.IsAwaited = true;
                return Later;
            }
        }

        if (!isAnyFull)
            return null;
        if (lookups.TakeOrBegin(request, puts) is not { } growing)
            return Later;
        return Array.Find(growing, IsFull) is not { } full ? null : new ForwardResult(
            LutraError.QuotaExceeded,
            $"The prefix {PrintableText.Of(full.Quota.Prefix)} uses {full.Estimate!.Bytes} bytes, and its quota is {full.Quota.Bytes}. "
            + "Nothing was changed. Delete keys there, or raise the quota, to resume writes.");
    }

    private bool IsFull(QuotaAccount account) => meter.IsCurrent(account) && account.Estimate!.Bytes >= account.Quota.Bytes;

    // The leader cannot know which branch of a transaction will run.
    private void Collect(Operation operation, QuotaAccount[] accounts)
    {
        if (operation is PutOperation { IgnoreValue: false } put && Find(accounts, put.Key.Span) is { } account)
            puts.Add(new QuotaPut(account, put.Key, CompressedValue.EncodingOf(put.Value).Bytes.Length));
        if (operation is not TransactionOperation transaction)
            return;
        foreach (var inner in transaction.Then)
            Collect(inner, accounts);
        foreach (var inner in transaction.Else)
            Collect(inner, accounts);
    }

    private static QuotaAccount? Find(QuotaAccount[] accounts, ReadOnlySpan<byte> key)
    {
        for (var (low, high) = (0, accounts.Length - 1); low <= high;)
        {
            var middle = (low + high) / 2;
            if (key.StartsWith(accounts[middle].Prefix))
                return accounts[middle];
            (low, high) = key.SequenceCompareTo(accounts[middle].Prefix) < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return null;
    }
}
