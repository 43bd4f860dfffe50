using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>
/// The search for a user's newest changes of one key that no other user's change interrupts. It walks from the newest version to older
/// ones, and can pause, because a key may have millions.
/// </summary>
/// <param name="Before">The revision at which the search continues, and at its end the one before the run; 0 before it has begun.</param>
/// <param name="End">The revision of the user's newest change; 0 if none was found.</param>
internal readonly record struct UserRun(long Before, long End)
{
    private const int VersionCost = 8;

    /// <summary>Continues the search among the revisions after <paramref name="first"/>, up to <paramref name="last"/>.</summary>
    /// <returns>False if the budget ended first.</returns>
    public static bool TryFind(TableView view, KeyCursor key, string user, long first, long last, ref UserRun run, ref long budget)
    {
        run = run.Before == 0 ? new UserRun(last, 0) : run;
        while (key.TryGet((ulong)run.Before, ValuePart.Head, out var version, out _) && (long)version > first)
        {
            var isOwn = UserOf(view, key, version) == user;
            if (!isOwn && run.End != 0)
                break;
            run = new UserRun((long)version - 1, isOwn && run.End == 0 ? (long)version : run.End);
            if ((budget -= VersionCost) <= 0)
                return false;
        }

        return true;
    }

    public bool IsWithin(long first, long last) => this == default || (first <= Before && Before <= last && End >= 0 && End <= last);

    // An expiry has no user of its own, and counts for the one who last wrote the key.
    private static string? UserOf(TableView view, KeyCursor key, ulong version) => RevisionStamp.Find(view, (long)version) switch
    {
        { Cause: RevisionCause.LeaseExpired } when key.TryGet(version - 1, ValuePart.Head, out var put, out _) =>
            RevisionStamp.Find(view, (long)put)?.User,
        var stamp => stamp?.User,
    };
}
