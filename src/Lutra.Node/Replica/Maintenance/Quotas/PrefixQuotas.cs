using Lutra.Keyspace;
using Lutra.Keyspace.Commands;
using Lutra.Node.Peers;

namespace Lutra.Node.Maintenance;

/// <summary>
/// The leader's check of puts against the quotas of their prefixes. Only an estimate can refuse a put, because the accepted bytes may have
/// replaced others. They bound the overshoot instead: once they could fill the quota and its margin, puts wait for an estimate. Loop only.
/// </summary>
internal sealed class PrefixQuotas(QuotaMeter meter)
{
    /// <summary>The margin is a tenth of the quota.</summary>
    private const int MarginDivisor = 10;

    // The sender repeats a write with this error after a heartbeat interval, and holds up no other write meanwhile.
    private static readonly ForwardResult Later = new(LutraError.Unavailable, "The use of a quota is being estimated.");

    private readonly List<(QuotaAccount Account, long Bytes)> puts = [];

    /// <summary>The reason to refuse or postpone a command, or null.</summary>
    public ForwardResult? RefusalOf(ReadOnlyMemory<byte> command)
    {
        var accounts = meter.Accounts;
        if (accounts.Length == 0 || CommandCodec.DecodeWithBody(command, verifiesValues: false).Command is not WriteCommand write)
            return null;
        puts.Clear();
        Collect(write.Operation, accounts);
        foreach (var (account, _) in puts)
        {
            if (RefusalOf(account) is { } refusal)
                return refusal;
        }

        foreach (var (account, bytes) in puts)
            account.AcceptedBytes += bytes;
        return null;
    }

    private ForwardResult? RefusalOf(QuotaAccount account)
    {
        var (prefix, limitBytes) = account.Quota;
        var isCurrent = meter.IsCurrent(account);
        if (isCurrent && account.Estimate!.Bytes >= limitBytes)
        {
            return new ForwardResult(
                LutraError.QuotaExceeded,
                $"The prefix {PrintableText.Of(prefix)} uses {account.Estimate.Bytes} bytes, and its quota is {limitBytes}. "
                + "Nothing was changed. Delete keys there, or raise the quota, to resume writes.");
        }

        if (isCurrent && account.BytesMax - limitBytes <= limitBytes / MarginDivisor)
            return null;
        account.IsAwaited = true;
        return Later;
    }

    // The leader cannot know which branch of a transaction will run.
    private void Collect(Operation operation, QuotaAccount[] accounts)
    {
        if (operation is PutOperation { IgnoreValue: false } put && Find(accounts, put.Key.Span) is { } account)
            puts.Add((account, KeyUsage.OfPut(put.Key.Length, CompressedValue.EncodingOf(put.Value).Bytes.Length)));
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
