namespace Lutra.Storage.Tables.Skipping;

/// <summary>Describes a range in which every key is deleted.</summary>
/// <param name="Version">No deletion in the range has a higher version.</param>
/// <param name="Sequence">Views with at least this <see cref="RecentPuts.Sequence"/> contain the deletions.</param>
/// <param name="Tombstones">An estimate of their number, by which gaps are evicted.</param>
/// <param name="IsRecent">The gap is not joined with its neighbours yet.</param>
internal readonly record struct Gap(ulong Version, long Sequence, float Tombstones, bool IsRecent = true)
{
    /// <summary>Whether a reader would find nothing in the range. One that is older than a deletion may still need the key.</summary>
    public bool IsEmptyFor(ulong versionMax, long sequence) => Version <= versionMax && Sequence <= sequence;

    public Gap Join(Gap other) =>
        new(Math.Max(Version, other.Version), Math.Max(Sequence, other.Sequence), Tombstones + other.Tombstones, IsRecent: false);
}
