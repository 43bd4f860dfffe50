using Lutra.Abstractions.Documents;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>A replica's variables at one revision, or the reason why that revision gives none.</summary>
internal sealed record SettingsVersion(long Revision, SortedDictionary<string, string> Variables, LutraException? Fault = null)
{
    /// <summary>As in <see cref="EnvironmentState"/>.</summary>
    public StoredSettings[] Layers { get; init; } = [];

    /// <summary>Whether these come from the <see cref="FallbackFile"/>, and so say nothing about any revision.</summary>
    public bool IsFromFile => Revision == 0;

    public bool IsGone => Fault?.Error is LutraError.Compacted or LutraError.FutureRevision;

    public static SettingsVersion Of(EnvironmentState state) => new(state.Revision.Value, state.Variables) { Layers = state.Layers };

    public bool IsSameAs(SettingsVersion other) =>
        (IsGone && other.IsGone) || (Fault?.Message == other.Fault?.Message && Variables.SequenceEqual(other.Variables));
}

/// <summary>Reads a replica's settings at past revisions. It needs only range reads, so it also works on etcd.</summary>
internal sealed class SettingsHistory(StoredEnvironment environment)
{
    public const int ChangesMax = 10;

    public async Task<SettingsVersion> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            return SettingsVersion.Of(await environment.ReadAtAsync(new Revision(revision), cancellationToken));
        }
        catch (LutraException fault)
            when (ChangeBursts.NeedsChange(fault) || fault.Error is LutraError.Compacted or LutraError.FutureRevision)
        {
            return new(revision, [], fault);
        }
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
        await SearchAsync(from, to);
        return (changes, unchangedUntil);

        async Task SearchAsync(SettingsVersion older, SettingsVersion newer)
        {
            if (newer.IsGone || older.IsSameAs(newer) || changes.Count > ChangesMax)
                return;
            if (newer.Revision - older.Revision > 1)
            {
                var middle = await ReadAsync(older.Revision + ((newer.Revision - older.Revision) / 2), cancellationToken);
                await SearchAsync(older, middle);
                await SearchAsync(middle, newer);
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
