using System.Collections.Immutable;
using Lutra.Cli.Output;

namespace Lutra.Cli.Transfer;

/// <summary>Writes the batches of an import, and counts what they do to the keys that exist.</summary>
/// <param name="onlyMissing">Leaves keys that exist as they are.</param>
/// <param name="isDryRun">Only reads.</param>
internal sealed class ImportWriter(ILutraClient client, bool onlyMissing, bool isDryRun)
{
    // False once the user turned out to lack read permission, which comparing a key requires.
    private bool mayCompare = true;

    /// <summary>The keys that existed. Counted only for a dry run or with <c>--only-missing</c>.</summary>
    public long Existing { get; private set; }

    /// <summary>The keys that the import detaches from their leases.</summary>
    public long Detached { get; private set; }

    public async Task WriteAsync(ImmutableArray<PutOperation> puts, CancellationToken cancellationToken)
    {
        if (isDryRun)
        {
            var found = await ReadAsync(puts, cancellationToken);
            Existing += found.Length;
            WarnOfLeases(onlyMissing ? [] : found);
        }
        else if (onlyMissing)
        {
            var each = puts.Select(put => new TransactionOperation([IsZero(put, CompareTarget.CreateRevision)], [put], []));
            var done = await client.TransactAsync(new TransactionOperation([], [.. each], []), default, cancellationToken);
            Existing += done.Results.Count(result => result is TransactionResult { Succeeded: false });
        }
        else if (!await TryWriteUnleasedAsync(puts, cancellationToken))
        {
            WarnOfLeases(mayCompare ? await ReadAsync(puts, cancellationToken) : []);
            await client.TransactAsync(new TransactionOperation([], [.. puts], []), default, cancellationToken);
        }
    }

    private static Compare IsZero(PutOperation put, CompareTarget target) => new(KeyRange.Single(put.Key), target, CompareResult.Equal, 0);

    /// <summary>Writes the batch unless one of its keys has a lease. The usual batch therefore takes one request.</summary>
    private async Task<bool> TryWriteUnleasedAsync(ImmutableArray<PutOperation> puts, CancellationToken cancellationToken)
    {
        try
        {
            var write = new TransactionOperation([.. puts.Select(put => IsZero(put, CompareTarget.Lease))], [.. puts], []);
            return mayCompare && (await client.TransactAsync(write, default, cancellationToken)).Succeeded;
        }
        catch (LutraException refused) when (refused.Error is LutraError.Denied or LutraError.TooLarge)
        {
            // The compares need a permission, and space in the request, that the puts alone do not.
            mayCompare = refused.Error != LutraError.Denied;
            return false;
        }
    }

    private async Task<KeyValue[]> ReadAsync(ImmutableArray<PutOperation> puts, CancellationToken cancellationToken)
    {
        var ranges = puts.Select(put => new RangeOperation(KeyRange.Single(put.Key), KeysOnly: true));
        var read = await client.TransactAsync(new TransactionOperation([], [.. ranges], []), default, cancellationToken);
        return [.. read.Results.SelectMany(result => ((RangeResult)result).KeyValues)];
    }

    private void WarnOfLeases(KeyValue[] overwritten)
    {
        var leased = overwritten.Count(found => found.Lease != 0);
        if (Detached == 0 && leased > 0)
        {
            ErrorOutput.Warn(
                "some of these keys have a lease, as locks do. The import detaches them from it, so they never expire. "
                + "--only-missing leaves existing keys alone.");
        }

        Detached += leased;
    }
}
