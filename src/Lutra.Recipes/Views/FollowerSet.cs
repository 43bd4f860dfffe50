using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Lutra.Recipes.Views;

/// <summary>The views and caches that follow one client's store in this process, each with a watch of its own. Thread-safe.</summary>
internal sealed class FollowerSet
{
    private static readonly ConditionalWeakTable<ILutraClient, FollowerSet> Sets = [];

    private ImmutableArray<RangeFollower> followers = [];

    public bool IsEmpty => followers.IsEmpty;

    public static FollowerSet Of(ILutraClient client) => Sets.GetValue(client, static _ => new FollowerSet());

    public void Add(RangeFollower follower) => ImmutableInterlocked.Update(ref followers, all => all.Add(follower));

    public void Remove(RangeFollower follower) => ImmutableInterlocked.Update(ref followers, all => all.Remove(follower));

    /// <returns>Whether all have reached the revision in time.</returns>
    public async ValueTask<bool> CatchUpAsync(Revision revision, TimeSpan timeout)
    {
        foreach (var follower in followers)
        {
            if (!await follower.CatchUpAsync(revision, timeout).ConfigureAwait(false))
                return false;
        }

        return true;
    }
}
