using System.Text;
using Lutra.Abstractions.Documents;
using Lutra.Server.Diffs;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>Reads from the store what the <see cref="ChangeReview"/> of an import needs. A failed read does not fail the import.</summary>
internal sealed class ImportReview(ILutraClient client, bool onlyMissing)
{
    private const int ListsPerRequest = 100;

    private readonly ChangeReview review = new(onlyMissing);

    // The written keys with a number in their name. A list may span batches, so lists are reviewed at the end.
    private readonly HashSet<string> elements = new(StringComparer.Ordinal);

    // The written keys, until there are too many for settings.
    private readonly List<ReviewedKey> settings = [];

    // Set by the first read that fails, for example because the user may only write. No other read follows.
    private string? failure;
    private bool hasKeys;

    public IEnumerable<string> Notes => failure is not null && hasKeys
        ? [.. review.Notes, $"The import was not compared with the stored secrets and lists. {failure}"]
        : review.Notes;

    // So many numbered keys are data, and no lists of settings.
    private bool HasTooManyElements => elements.Count > StoredSettings.KeysMax;

    /// <summary>The secrets that these puts would replace. Other values may be large, and are not sent.</summary>
    public Task<ReviewedKey[]> ReadSecretsAsync(IEnumerable<PutOperation> puts, CancellationToken cancellationToken) =>
        ReadAsync(puts.Select(put => ReadIfSecret(KeyRange.Single(put.Key))), cancellationToken);

    public void Add(IEnumerable<PutOperation> puts, ReviewedKey[] replaced)
    {
        var written = puts.Select(put => ReviewedKey.Of(Encoding.UTF8.GetString(put.Key.Span), Encoding.UTF8.GetString(put.Value.Span)))
            .ToArray();
        hasKeys = true;
        review.Add(written, replaced, kept: []);
        if (settings.Count <= StoredSettings.KeysMax)
            settings.AddRange(written);
        if (!HasTooManyElements)
            elements.UnionWith(written.Select(key => key.Name).Where(name => ChangeReview.ListsOf(name).Any()));
    }

    /// <summary>Call it after the last batch.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await CheckListsAsync(cancellationToken);
        if (settings.Count is > 0 and <= StoredSettings.KeysMax)
            review.CheckSpellings(settings, await StoredNames.BesideAsync(client, settings, cancellationToken));
    }

    private async Task CheckListsAsync(CancellationToken cancellationToken)
    {
        if (HasTooManyElements)
            return;
        var stored = new List<ReviewedKey>();
        foreach (var lists in elements.SelectMany(ChangeReview.ListsOf).Distinct().Chunk(ListsPerRequest))
            stored.AddRange(await ReadAsync(lists.Select(ReadElements), cancellationToken));
        var kept = stored.Where(key => !elements.Contains(key.Name)).Distinct();
        review.Add([.. elements.Select(name => new ReviewedKey(name))], replaced: [], [.. kept]);
    }

    // The values that begin with the marker "lutra:jwe:" sort between these two.
    private static TransactionOperation ReadIfSecret(KeyRange key) => new(
        [
            new Compare(key, CompareTarget.Value, CompareResult.Greater, Value: "lutra:jwe"u8.ToArray()),
            new Compare(key, CompareTarget.Value, CompareResult.Less, Value: "lutra:jwe;"u8.ToArray()),
        ],
        [new RangeOperation(key)],
        []);

    // The colon follows the digits.
    private static RangeOperation ReadElements(string list) => new(
        new KeyRange(Encoding.UTF8.GetBytes($"{list}0"), Encoding.UTF8.GetBytes($"{list}:")), SettingsDocument.KeysMax, KeysOnly: true);

    private async Task<ReviewedKey[]> ReadAsync(IEnumerable<Operation> reads, CancellationToken cancellationToken)
    {
        if (failure is not null)
            return [];
        try
        {
            return [.. KeysOf(await client.TransactAsync(new TransactionOperation([], [.. reads], []), default, cancellationToken))];
        }
        catch (LutraException refused)
        {
            failure = refused.Message;
            return [];
        }
    }

    private static IEnumerable<ReviewedKey> KeysOf(OperationResult result) =>
        result is RangeResult range ? range.KeyValues.Select(ReviewedKey.Of) : ((TransactionResult)result).Results.SelectMany(KeysOf);
}
