using System.Text;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Stores;
using Lutra.Recipes.Views;
using Lutra.Settings.Documents;
using Lutra.Settings.Rollouts;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>What a provider reads at its start.</summary>
/// <param name="Good">The last good settings of the rollout, if they can be read.</param>
/// <param name="HasFailed">Whether a replica has refused the current settings.</param>
internal sealed record FirstSettings(SettingsVersion Current, SettingsVersion? Good = null, bool HasFailed = false);

/// <summary>Reads and follows the settings under a prefix. They are named by their paths, and their secrets stay encrypted.</summary>
internal sealed class SettingsReader(ILutraClient store, string prefix)
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMilliseconds(400);

    private readonly KeyRange range = KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    /// <summary>Whether an embedded node without a majority may supply the settings from its own data.</summary>
    public bool MayReadLocally { get; set; } = true;

    public SettingsHistory History(ReadOptions options = default) => new((revision, stop) => ReadAsync(revision, options, stop));

    /// <param name="mayComeLater">Whether not to wait for an embedded node to find a majority.</param>
    /// <returns>Null if such a node cannot supply the settings yet.</returns>
    public async ValueTask<FirstSettings?> ReadFirstAsync(RolloutStore? rollout, bool mayComeLater, CancellationToken cancellationToken)
    {
        if (!mayComeLater || store is not IEmbeddedStore)
        {
            var best = await store.BestReadOptionsAsync(range, cancellationToken).ConfigureAwait(false);
            return MayReadLocally || best.Consistency != Consistency.Local
                ? await ReadFirstAsync(rollout, best, cancellationToken).ConfigureAwait(false)
                : null;
        }

        Consistency[] attempts = MayReadLocally ? [Consistency.Linearizable, Consistency.Local] : [Consistency.Linearizable];
        foreach (var consistency in attempts)
        {
            using var timeout = new CancellationTokenSource(StartTimeout);
            var reading = ReadFirstAsync(rollout, new ReadOptions(consistency), timeout.Token);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompletedSuccessfully)
                return await reading.ConfigureAwait(false);
        }

        return null;
    }

    /// <param name="changed">Gets all settings after each change, and a revision that had been seen before they were read.</param>
    /// <param name="seen">Returns the newest revision that the caller has seen.</param>
    public Task FollowAsync(
        Action<SettingsVersion, long> changed, Func<long> seen, FailureReporter reporter, CancellationToken cancellationToken)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var machines = new HashSet<string>(StringComparer.Ordinal);
        var previous = seen();
        var watch = new ListAndWatch(store, range) { MayBeginLocally = MayReadLocally, Reporter = reporter };
        return watch.FollowAsync(Apply, interrupted: _ => previous = seen(), cancellationToken);

        void Apply(WatchBatch batch)
        {
            // The prefix may enclose a busy cache.
            var concernsSettings = watch.HasListedLast;
            foreach (var (isDelete, key, _) in batch.Events.OrderBy(static each => each.Current.Key, StoredSettings.KeyOrder))
            {
                var isSetting = !isDelete && StoredSettings.IsSetting(key, machines);
                concernsSettings |= values.Remove(PathOf(key)) || isSetting;
                if (isSetting)
                    values[PathOf(key)] = key.Text();
            }

            if (concernsSettings)
                changed(new(batch.Revision.Value, new(values, StringComparer.Ordinal)), previous);
            previous = batch.Revision.Value;
        }
    }

    private async Task<FirstSettings> ReadFirstAsync(RolloutStore? rollout, ReadOptions options, CancellationToken cancellationToken)
    {
        var (good, failed) = rollout is null ? default : await rollout.ReadVerdictsAsync(options, cancellationToken).ConfigureAwait(false);
        var current = await ReadAsync(default, options, cancellationToken).ConfigureAwait(false);
        var history = History(options);
        var earlier = good == 0 ? null : await history.ReadAsync(good, cancellationToken).ConfigureAwait(false);
        var hasFailed = failed > 0 && await history.AreUnchangedSinceAsync(failed, current, cancellationToken).ConfigureAwait(false);
        return new(current, earlier is { Fault: null } ? earlier : null, hasFailed);
    }

    private async Task<SettingsVersion> ReadAsync(Revision revision, ReadOptions options, CancellationToken cancellationToken)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var machines = new HashSet<string>(StringComparer.Ordinal);
        var writtenAt = 0L;
        var pages = new RangePager(store, options).PagesAsync(new RangeOperation(range, Revision: revision), cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            revision = page.Revision;
            foreach (var key in page.KeyValues.Where(key => StoredSettings.IsSetting(key, machines)))
                (values[PathOf(key)], writtenAt) = (key.Text(), Math.Max(writtenAt, key.ModRevision.Value));
        }

        return new(revision.Value, values) { WrittenAt = writtenAt };
    }

    private string PathOf(KeyValue entry) => Encoding.UTF8.GetString(entry.Key.Span[range.From.Length..]);
}
