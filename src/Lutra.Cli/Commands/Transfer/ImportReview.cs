using Lutra.Settings.Documents;
using Lutra.Settings.Review;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>Collects what the <see cref="ChangeReview"/> of an import needs, in bounded memory.</summary>
/// <param name="isWhole">False if lines were skipped, whose keys would count as somebody else's.</param>
internal sealed class ImportReview(ILutraClient client, bool isWhole)
{
    private readonly ChangeReview review = new(ChangeSource.Import);
    private readonly List<ReviewedKey> written = [];
    private readonly List<ReviewedKey> replaced = [];
    private readonly List<ReviewedKey> unchanged = [];
    private bool comparesNeighbours = isWhole;

    /// <param name="after">Null if the stored key stays as it is.</param>
    public void Add(KeyValue? stored, KeyValue? after, long line)
    {
        if (after is not null)
            written.Add(ReviewedKey.Of(after) with { Line = line });
        if (stored is not null)
            (after is null ? unchanged : replaced).Add(ReviewedKey.Of(stored));
        if (written.Count + unchanged.Count <= StoredSettings.KeysMax)
            return;

        // So many keys are data, and no settings.
        comparesNeighbours = false;
        Review(kept: []);
    }

    /// <summary>Call it after the last key.</summary>
    public async Task<ChangeReview> FinishAsync(CancellationToken cancellationToken)
    {
        var names = written.Concat(unchanged).Select(key => key.Name).ToHashSet(StringComparer.Ordinal);
        var hasSecrets = written.Exists(key => key.Secret is not null);
        var stored = comparesNeighbours && written.Count > 0
            ? await StoredNeighbours.ReadAsync(client, StoredNeighbours.FolderOf(names), hasSecrets, default, cancellationToken)
            : [];
        Review(stored.FindAll(key => !names.Contains(key.Name)));
        return review;
    }

    private void Review(List<ReviewedKey> kept)
    {
        review.Add(new ReviewedChange(written, replaced, unchanged, kept));
        written.Clear();
        replaced.Clear();
        unchanged.Clear();
    }
}
