using Lutra.Settings.Documents;

namespace Lutra.Settings.Rollouts;

/// <summary>A replica's variables or settings at one revision, or the reason why that revision gives none.</summary>
internal sealed record SettingsVersion(long Revision, SortedDictionary<string, string> Variables, LutraException? Fault = null)
{
    /// <summary>The keys that give the variables, with secrets still encrypted.</summary>
    public StoredSettings[] Layers { get; init; } = [];

    /// <summary>The last revision that wrote one of the keys that were read.</summary>
    public long WrittenAt { get; init; }

    /// <summary>Whether these come from a <see cref="SettingsFile"/>, and so say nothing about any revision.</summary>
    public bool IsFromFile => Revision == 0;

    public bool IsGone => Fault?.Error is LutraError.Compacted or LutraError.FutureRevision;

    public bool IsSameAs(SettingsVersion other) =>
        (IsGone && other.IsGone) || (Fault?.Message == other.Fault?.Message && Variables.SequenceEqual(other.Variables));
}

/// <summary>Reads a replica's settings at past revisions. It needs only range reads, so it also works on etcd.</summary>
internal sealed class SettingsHistory(Func<Revision, CancellationToken, Task<SettingsVersion>> read)
{
    public const int ChangesMax = 10;

    /// <summary>Whether the fault lies in the keys that were read, so that reading them again would not help.</summary>
    public static bool NeedsChange(LutraException failure) =>
        failure.Error is LutraError.InvalidArgument or LutraError.TooLarge or LutraError.KeyNotFound;

    public async Task<SettingsVersion> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            return await read(new Revision(revision), cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException fault) when (NeedsChange(fault) || fault.Error is LutraError.Compacted or LutraError.FutureRevision)
        {
            return new(revision, [], fault);
        }
    }

    /// <summary>
    /// Whether the current settings are still those of an earlier revision. If that is compacted, the oldest readable settings stand in for
    /// it, unless one of their keys was written since. So only a deletion that is compacted too goes unnoticed.
    /// </summary>
    public async Task<bool> AreUnchangedSinceAsync(long revision, SettingsVersion current, CancellationToken cancellationToken)
    {
        var oldest = await ReadAsync(revision, cancellationToken).ConfigureAwait(false);
        if (!oldest.IsGone)
            return oldest.IsSameAs(current);
        oldest = current;
        for (var gone = revision; oldest.Revision - gone > 1;)
        {
            var middle = await ReadAsync(gone + ((oldest.Revision - gone) / 2), cancellationToken).ConfigureAwait(false);
            (gone, oldest) = middle.IsGone ? (middle.Revision, oldest) : (gone, middle);
        }

        return oldest.WrittenAt <= revision && oldest.IsSameAs(current);
    }

    /// <summary>
    /// Finds the revisions that changed the variables, the oldest first, and stops at one more than <see cref="ChangesMax"/>. It bisects,
    /// because the keys' own revisions would miss deletions and include writes that changed no variable.
    /// </summary>
    /// <returns>Also the last revision before them that is known to have the variables of <paramref name="from"/>.</returns>
    public async Task<(List<long> Changes, long UnchangedUntil)> ChangesAsync(
        SettingsVersion from, SettingsVersion to, CancellationToken cancellationToken)
    {
        List<long> changes = [];
        var unchangedUntil = from.Revision;
        await SearchAsync(from, to).ConfigureAwait(false);
        return (changes, unchangedUntil);

        async Task SearchAsync(SettingsVersion older, SettingsVersion newer)
        {
            if (newer.IsGone || older.IsSameAs(newer) || changes.Count > ChangesMax)
                return;
            if (newer.Revision - older.Revision > 1)
            {
                var middle = await ReadAsync(older.Revision + ((newer.Revision - older.Revision) / 2), cancellationToken)
                    .ConfigureAwait(false);
                await SearchAsync(older, middle).ConfigureAwait(false);
                await SearchAsync(middle, newer).ConfigureAwait(false);
            }
            else if (!older.IsGone)
            {
                // Earlier changes have cancelled each other out.
                if (older.IsSameAs(from))
                    (changes, unchangedUntil) = ([], older.Revision);
                changes.Add(newer.Revision);
            }
        }
    }
}
