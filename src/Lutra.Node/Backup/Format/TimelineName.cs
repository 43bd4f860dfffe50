using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Node.Backup.Format;

/// <summary>Names one history of one cluster under one key. Each has its own directory in the destination.</summary>
/// <param name="Cluster">The low half of the cluster id.</param>
/// <param name="Branch">From 1; rises when all data directories of the cluster were set back to an older copy.</param>
/// <param name="KeyId">Null: not encrypted.</param>
internal sealed partial record TimelineName(ulong Cluster, int Branch, string? KeyId)
{
    public const string DirectoryPrefix = "lutra-";

    public string Directory => $"{DirectoryPrefix}{this}/";

    /// <summary>Null if the object does not belong to a timeline.</summary>
    public static TimelineName? Of(string objectName) => Pattern().Match(objectName) is { Success: true, Groups: var parts }
        ? new(ulong.Parse(parts[1].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture), int.Parse(parts[2].Value, CultureInfo.InvariantCulture), parts[3].Success ? parts[3].Value : null)
        : null;

    /// <summary>The same log, perhaps under another key.</summary>
    public bool HasHistoryOf(TimelineName other) => (Cluster, Branch) == (other.Cluster, other.Branch);

    public override string ToString() => $"{Cluster:x16}-{Branch}{(KeyId is null ? "" : $"-{KeyId}")}";

    [GeneratedRegex("^lutra-([0-9a-f]{16})-([1-9][0-9]{0,8})(?:-([0-9a-f]{8}))?/")]
    private static partial Regex Pattern();
}
