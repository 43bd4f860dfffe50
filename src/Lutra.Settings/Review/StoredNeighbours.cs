using System.Text;
using Lutra.Recipes.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <summary>Reads the stored settings with which a <see cref="ChangeReview"/> compares a change.</summary>
internal static class StoredNeighbours
{
    /// <summary>The deepest folder that contains this name, and the whole of its lists.</summary>
    public static string FolderOf(string name)
    {
        var firstElement = name.Replace(':', '/').IndexOf("/0/", StringComparison.Ordinal);
        return name[..((firstElement >= 0 ? firstElement : name.AsSpan().LastIndexOfAny('/', ':')) + 1)];
    }

    /// <summary>The first keys of a folder, as many as settings can have; none if the user may not read it.</summary>
    /// <param name="withSecrets">Read the values too, except at the root, whose secrets belong to different applications.</param>
    /// <param name="at">None: the current revision.</param>
    public static async Task<List<ReviewedKey>> ReadAsync(
        ILutraClient client, string folder, bool withSecrets, Revision at, CancellationToken cancellationToken)
    {
        var range = new RangeOperation(
            KeyRange.Prefix(Encoding.UTF8.GetBytes(folder)), StoredSettings.KeysMax, at, KeysOnly: !withSecrets || folder.Length == 0);
        var (found, sizeBytes) = (new List<ReviewedKey>(), 0L);
        try
        {
            await foreach (var key in new RangePager(client) { PinsRevision = false }.KeysAsync(range, cancellationToken))
            {
                if ((sizeBytes += key.Key.Length + key.Value.Length) > SettingsDocument.SizeBytesMax)
                    break;
                if (StoredSettings.IsSetting(key))
                    found.Add(ReviewedKey.Of(key));
            }
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            // The folder may be wider than the user's permissions.
        }

        return found;
    }
}
