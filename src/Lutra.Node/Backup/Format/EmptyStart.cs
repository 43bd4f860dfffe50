namespace Lutra.Node.Backup.Format;

/// <summary>
/// An empty object whose name records that a cluster has started empty although the destination had a timeline with data. It lies outside
/// the cluster's own timelines, because it must outlast their expiry and a change of the key.
/// </summary>
internal static class EmptyStart
{
    public static void Record(Archive archive, TimelineName own, TimelineName withData) => archive.Put($"{PrefixOf(own)}{withData}", []);

    /// <summary>The timeline over which the cluster has started empty; null if it has not.</summary>
    public static string? Find(Archive archive, TimelineName own) =>
        archive.List(PrefixOf(own), after: "").Select(found => found.Name[PrefixOf(own).Length..]).FirstOrDefault();

    private static string PrefixOf(TimelineName own) => $"started-empty/{own.Cluster:x16}-over-";
}
