namespace Lutra.Node.Watches;

/// <summary>
/// Limits the watches of a node. Above the limit there is a reserve, which a user may draw on only while it has fewer watches than remain
/// there. So a user who leaks watches gets none of it, or half at most, and others can still open theirs. Not thread-safe.
/// </summary>
internal sealed class WatchLimit(int watchesMax)
{
    private readonly long ceiling = (long)watchesMax + Math.Max(watchesMax / 10, Math.Min(watchesMax, 16));
    private readonly Dictionary<string, int> byUser = new(StringComparer.Ordinal);
    private int total;

    /// <summary>Counts a new watch. Throws <see cref="LutraException"/> if there are too many.</summary>
    public void Add(string user)
    {
        var own = byUser.GetValueOrDefault(user);
        if (total >= watchesMax && own >= ceiling - total)
        {
            var share = user.Length > 0 ? $" This user has {own} of them." : "";
            throw new LutraException(
                LutraError.Overloaded, $"Too many watches: this node has {total}, and the limit is {watchesMax}.{share}");
        }

        byUser[user] = own + 1;
        total++;
    }

    public void Remove(string user)
    {
        total--;
        if (--byUser[user] == 0)
            byUser.Remove(user);
    }
}
