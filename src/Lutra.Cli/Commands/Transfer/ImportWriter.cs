using System.Collections.Immutable;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Transfer;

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

    /// <summary>Has seen every batch that was written, or would be.</summary>
    public ImportReview Review { get; } = new(client, onlyMissing);

    public async Task WriteAsync(ImmutableArray<PutOperation> puts, CancellationToken cancellationToken)
    {
        if (onlyMissing)
        {
            Review.Add(await WriteMissingAsync(puts, cancellationToken), replaced: []);
            return;
        }

        var replaced = await Review.ReadSecretsAsync(puts, cancellationToken);
        if (isDryRun)
        {
            var found = await ReadAsync(puts, cancellationToken);
            Existing += found.Length;
            WarnOfLeases(found);
        }
        else if (!await TryWriteUnleasedAsync(puts, cancellationToken))
        {
            WarnOfLeases(mayCompare ? await ReadAsync(puts, cancellationToken) : []);
            await client.TransactAsync(new TransactionOperation([], [.. puts], []), default, cancellationToken);
        }

        Review.Add(puts, replaced);
    }

    /// <returns>The puts whose keys were missing.</returns>
    private async Task<PutOperation[]> WriteMissingAsync(ImmutableArray<PutOperation> puts, CancellationToken cancellationToken)
    {
        var each = puts.Select(put => new TransactionOperation([IsZero(put, CompareTarget.CreateRevision)], isDryRun ? [] : [put], []));
        var done = await client.TransactAsync(new TransactionOperation([], [.. each], []), default, cancellationToken);
        PutOperation[] missing = [.. puts.Where((_, index) => done.Results[index] is TransactionResult { Succeeded: true })];
        Existing += puts.Length - missing.Length;
        return missing;
    }

    private static Compare IsZero(PutOperation put, CompareTarget target) => new(KeyRange.Single(put.Key), target, CompareResult.Equal, 0);

    /// <summary>Writes the batch unless one of its keys has a lease. The usual batch therefore needs no read of its leases.</summary>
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
