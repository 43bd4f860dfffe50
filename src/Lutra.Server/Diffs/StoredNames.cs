using System.Text;
using Lutra.Abstractions;
using Lutra.Abstractions.Documents;

namespace Lutra.Server.Diffs;

/// <summary>Reads the keys with which a <see cref="ChangeReview"/> compares the names of new ones.</summary>
internal static class StoredNames
{
    /// <summary>The first other keys of the folder that all these keys share; none if it cannot be read.</summary>
    public static async Task<IEnumerable<ReviewedKey>> BesideAsync(
        ILutraClient client, IEnumerable<ReviewedKey> written, CancellationToken cancellationToken)
    {
        var names = written.Select(key => key.Name).ToHashSet(StringComparer.Ordinal);
        var common = names.Aggregate((start, name) => start[..start.AsSpan().CommonPrefixLength(name)]);
        var folder = KeyRange.Prefix(Encoding.UTF8.GetBytes(common[..(common.LastIndexOf('/') + 1)]));
        try
        {
            return await new RangePager(client) { PinsRevision = false }
                .KeysAsync(new RangeOperation(folder, StoredSettings.KeysMax, KeysOnly: true), cancellationToken)
                .Select(ReviewedKey.Of).Where(key => !names.Contains(key.Name)).ToListAsync(cancellationToken);
        }
        catch (LutraException)
        {
            // The folder may be wider than the user's permissions.
            return [];
        }
    }
}
