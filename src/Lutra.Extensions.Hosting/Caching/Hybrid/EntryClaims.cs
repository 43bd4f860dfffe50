using System.Collections.Immutable;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>
/// A replica claims a missing entry before it computes the value, and stores the value only over that claim. A removal deletes the claim,
/// so a value that was computed from older data is never stored after it. Thread-safe.
/// </summary>
internal sealed class EntryClaims(TaggedStore entries, TimeSpan sharedComputationTimeout)
{
    // A computation that takes longer than this and than the entry's lifetime is not cached.
    private static readonly TimeSpan ClaimLifetimeMin = TimeSpan.FromMinutes(5);

    private readonly ILutraClient store = entries.Connection.Store;
    private readonly CacheKeys keys = entries.Keys;

    /// <summary>Returns the entry's value, or else a claim under which to compute it.</summary>
    /// <param name="accepts">Whether a stored value can be used.</param>
    public async ValueTask<Claim> ReadOrClaimAsync(
        string key, ImmutableArray<string> tags, TimeSpan lifetime, Func<TaggedEntry, bool> accepts, CancellationToken cancellationToken)
    {
        var waitsUntilMillis = entries.DeadlineAfter(sharedComputationTimeout);
        while (true)
        {
            var found = await entries.ReadAsync(key).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            var hasValue = found.Entry is { IsClaim: false };
            if (found.ReadAt == default || (hasValue && accepts(found.Entry!)))
                return new Claim(found);
            if (found.Entry is { IsClaim: true } other && !tags.Except(other.Tags).Any())
            {
                // Whoever finishes first stores the value.
                var leftMillis = Math.Min(other.DeadlineMillis, waitsUntilMillis) - entries.NowMillis;
                if (leftMillis <= 0 || !await ChangesAsync(key, found.ReadAt, leftMillis, cancellationToken).ConfigureAwait(false))
                    return new Claim(found, MayStore: true);
                continue;
            }

            // A value that is to be replaced serves as the claim, so that it survives a computation that fails.
            var claim = new TaggedEntry(IsClaim: true, entries.DeadlineAfter(sharedComputationTimeout), tags, default);
            var written = await entries.WriteAsync(
                hasValue ? null : key, claim, lifetime > ClaimLifetimeMin ? lifetime : ClaimLifetimeMin, [IsUnchanged(key, found)])
                .ConfigureAwait(false);
            if (written is null)
                return new Claim(found);
            if (written is { Succeeded: true, Revision: var at })
                return new Claim(hasValue ? found with { ReadAt = at } : new(claim, at, at), MayStore: true, IsOwn: !hasValue);
        }
    }

    /// <summary>Stores a computed value, unless the entry has changed or one of its tags was removed since the claim.</summary>
    /// <inheritdoc cref="TaggedStore.WriteAsync"/>
    public ValueTask<TransactionResult?> FulfilAsync(string key, TaggedEntry entry, TimeSpan lifetime, Claim claim, string? announced)
    {
        var tagsExist = entry.Tags.SelectMany(tag => CacheKeys.HasExisted(keys.Tag(tag), since: claim.Found.ReadAt));
        return claim.MayStore
            ? entries.WriteAsync(key, entry, lifetime, [IsUnchanged(key, claim.Found), .. tagsExist], announced)
            : default;
    }

    /// <summary>Ends a claim without a value, so that the replicas which wait for it go on.</summary>
    public async Task GiveUpAsync(string key, Claim claim)
    {
        var giveUp = new TransactionOperation([IsUnchanged(key, claim.Found)], [new DeleteOperation(keys.Entry(key))], []);
        await entries.TryAsync(token => store.TransactAsync(giveUp, token)).ConfigureAwait(false);
    }

    private Compare IsUnchanged(string key, TaggedStore.Found found) => CacheKeys.IsUnchanged(keys.Entry(key), found.WrittenAt);

    private async Task<bool> ChangesAsync(string key, Revision after, long withinMillis, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(TimeSpan.FromMilliseconds(withinMillis));
        try
        {
            await foreach (var batch in store.WatchAsync(new(keys.Entry(key), after.Next), timeout.Token).ConfigureAwait(false))
            {
                if (!batch.Events.IsEmpty)
                    break;
            }

            return true;
        }
        catch (Exception ended) when (ended is LutraException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <param name="MayStore">A computed value may replace what was found.</param>
    /// <param name="IsOwn">This caller wrote the claim, and has to end it.</param>
    internal readonly record struct Claim(TaggedStore.Found Found, bool MayStore = false, bool IsOwn = false);
}
