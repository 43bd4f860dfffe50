using Lutra.Abstractions.Text;
using Lutra.Recipes.Transactions;

namespace Lutra.Recipes.Updates;

/// <summary>
/// Decides when a process waits, so that other processes get their turn at a busy key. Without it, the process that is nearest to the
/// leader would win every compare. Thread-safe.
/// </summary>
/// <remarks>
/// The store does not tell a winner that others have lost, and a marker key would need permissions and appear in users' lists. So the
/// processes agree on gaps through the key's version: at every 128th, those that keep writing the key wait, and those that keep losing
/// do not. A process that has lost recently knows of its rivals, and also waits after each of its own commits.
/// All waits are measured in commits, so that they suit fast and slow stores alike.
/// </remarks>
internal sealed class UpdatePacing(TimeProvider time)
{
    /// <summary>After this many losses in a row, an update counts as starving.</summary>
    public const int StarvingLosses = 8;

    private const int ShortGapVersions = 128;
    private const int ShortGapCommits = 4;
    private const int LongGapVersions = 4096;
    private const int LongGapCommits = 64;
    private const int PauseCommits = 3;
    private const int BackoffCommitsMax = 16;

    private static readonly TimeSpan CommitTimeMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan CommitTimeMax = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan BusyFor = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ContestedFor = TimeSpan.FromSeconds(1);

    // Indexed by the hash of the key. A busy key is soon entered again after another has displaced it.
    private readonly Win?[] wins = new Win?[256];

    /// <summary>Sends one attempt of an update, after waiting for a gap to pass.</summary>
    /// <param name="busiest">The key with the highest version among those that it read; null if none exists.</param>
    /// <param name="losses">How many attempts of this update have failed their compares.</param>
    /// <returns>Whether it succeeded, and how long to wait before the next attempt or update.</returns>
    public async ValueTask<(bool Succeeded, TimeSpan Wait)> CommitAsync(
        ILutraClient client, TransactionOperation attempt, KeyValue? busiest, int losses, CancellationToken cancellationToken)
    {
        var hash = Content.Hash(busiest?.Key ?? default);
        var slot = (uint)hash % wins.Length;
        var last = wins[slot] is { } win && win.KeyHash == hash && busiest is not null ? win : null;
        if (last is not null && losses < StarvingLosses && GapAt(busiest!.Version, last) is { } gap)
            await Task.Delay(gap, time, cancellationToken).ConfigureAwait(false);

        var sentAt = time.GetTimestamp();
        TransactionResult result;
        try
        {
            result = await ExpiringOperation.TransactAsync(client, attempt, default, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException expired) when (expired.Error == LutraError.LeaseNotFound)
        {
            // A short time to live ran out between the grant of its lease and the commit. The next attempt has a new lease.
            return (false, TimeSpan.Zero);
        }

        var now = time.GetTimestamp();
        var commitTime = new TimeSpan(Math.Clamp(time.GetElapsedTime(sentAt, now).Ticks, CommitTimeMin.Ticks, CommitTimeMax.Ticks));

        // Only one process wins each round, so without a backoff n processes would commit n² transactions.
        if (!result.Succeeded)
            return (false, losses < StarvingLosses ? TimeSpan.Zero : UpTo(Math.Min(losses / 2, BackoffCommitsMax) * commitTime));

        var lostAt = losses > 0 ? now : last?.LostAt;
        wins[slot] = new Win(hash, busiest?.Version ?? 0, now, commitTime, lostAt);
        var isContested = lostAt is { } at && time.GetElapsedTime(at, now) < ContestedFor;
        return (true, isContested ? UpTo(Math.Min(PauseCommits + losses, BackoffCommitsMax) * commitTime) : TimeSpan.Zero);
    }

    private TimeSpan? GapAt(long version, Win last)
    {
        if (version % ShortGapVersions != 0 || version == last.Version || time.GetElapsedTime(last.At) > BusyFor)
            return null;
        return (version % LongGapVersions == 0 ? LongGapCommits : ShortGapCommits) * last.CommitTime;
    }

    private static TimeSpan UpTo(TimeSpan longest) => Random.Shared.NextDouble() * longest;

    private sealed record Win(int KeyHash, long Version, long At, TimeSpan CommitTime, long? LostAt);
}
