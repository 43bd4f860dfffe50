using System.Globalization;
using System.Text;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Locks with leases. The holder of a lock gets a fencing token, the create revision of its key, and writes under it. I12: tokens only
/// increase; no lease expires before its last acknowledged renewal plus its time to live; no lease outlives its holder for long; nothing is
/// written under an old token (pitfalls K03, K04).
/// </summary>
internal sealed class LockWorkload : Workload
{
    public const string Title = "locks";

    /// <summary>Clocks are read in whole milliseconds.</summary>
    public static readonly TimeSpan ClockError = TimeSpan.FromMilliseconds(2);

    private readonly WorkloadContext context;
    private readonly LockClient[] lockers;
    private readonly LockHistory[] books;

    public LockWorkload(WorkloadContext context)
        : base(Title)
    {
        this.context = context;
        books = [.. Enumerable.Range(0, context.Random.Next(1, 4)).Select(which => new LockHistory(which))];
        lockers = AddClients(context.Clients, number => new LockClient(context, number, this));
        AddClient(new SessionClient(context, Violated));
    }

    public int Locks => books.Length;

    public static KeyRange AllLocks { get; } = KeyRange.Prefix("lock/"u8.ToArray());

    public static byte[] KeyOf(int which) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"lock/{which}"));

    public static byte[] GuardedBy(int which) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"guarded/{which}"));

    /// <summary>Nobody renews any more, so every lock must become free.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => lockers[0].WaitUntilFree(nodes);

    public override string? Verify() => Violation ?? books.Select(book => book.Verify()).FirstOrDefault(found => found is not null);

    /// <summary>A client that asked for a lock at <paramref name="asked"/> holds it, with <paramref name="token"/>.</summary>
    public void Taken(int which, long token, TimeSpan asked, string by) => Violation ??= books[which].Taken(token, asked, context.Scheduler.Now, by);

    /// <summary>The lease of a token was granted or renewed by a request made at <paramref name="asked"/>.</summary>
    public void Renewed(int which, long token, TimeSpan asked, long ttlSeconds) =>
        books[which].LivesUntil(token, asked + (TimeSpan.FromSeconds(ttlSeconds) / context.ClockRateMax) - ClockError);

    /// <summary>A leader reports the remaining time of a token's lease.</summary>
    public void Left(int which, long token, long leftSeconds, long ttlSeconds) => Violation ??= books[which].Left(token, leftSeconds, ttlSeconds, context.Scheduler.Now);

    /// <summary>The holder releases the lock. From now on it may be free.</summary>
    public void GivenUp(int which, long token) => books[which].GivenUp(token);

    /// <summary>The holder has noticed that it lost the lock.</summary>
    public void FoundGone(int which, long token) => Violation ??= books[which].FoundGone(token, context.Scheduler.Now);

    /// <summary>A write under a token was accepted.</summary>
    public void Written(int which, long token, long revision) => books[which].Written(token, revision);
}
