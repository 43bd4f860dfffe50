using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Cache entries with tags. Each tag is a key that lives as long as its longest-lived entry, and an entry counts only while the keys of
/// its tags have existed since it was written. So removing by tag deletes one key. See docs/design/decisions/caches.md. Thread-safe.
/// </summary>
internal sealed class TaggedStore
{
    public const int ValueBytesMax = 1024 * 1024;

    private const long WarningIntervalMillis = 60_000;

    // Longer times, such as MaxValue, would overflow the deadline.
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(10 * 365);
    private static readonly TimeSpan ChangeTimeoutMin = TimeSpan.FromSeconds(2);

    private readonly ILutraClient store;
    private readonly TimeProvider time;
    private long silentUntil;

    /// <param name="limit">See <see cref="CacheBudget"/>.</param>
    public TaggedStore(CacheConnection connection, string prefix, Func<long?, long> limit, TimeSpan timeout, TimeProvider time)
    {
        (Connection, store, Keys, Timeout, this.time) = (connection, connection.Store, new CacheKeys(prefix), timeout, time);
        Budget = new CacheBudget(store, Keys, limit, timeout, connection.Logger);
        Leases = new SharedLeases(store, time);
        connection.Add(Keys);
    }

    public CacheConnection Connection { get; }

    public CacheKeys Keys { get; }

    public CacheBudget Budget { get; }

    public SharedLeases Leases { get; }

    public TimeSpan Timeout { get; }

    /// <summary>For sets and removals, which other replicas should see when they return.</summary>
    public TimeSpan ChangeTimeout => Timeout > ChangeTimeoutMin ? Timeout : ChangeTimeoutMin;

    public long NowMillis => time.GetUtcNow().ToUnixTimeMilliseconds();

    public static ImmutableArray<string> TagsOf(IEnumerable<string>? tags) => [.. tags?.Distinct(StringComparer.Ordinal) ?? []];

    public static TimeSpan Bounded(TimeSpan lifetime) => lifetime < LifetimeMax ? lifetime : LifetimeMax;

    public long DeadlineAfter(TimeSpan lifetime) => NowMillis + (long)Bounded(lifetime).TotalMilliseconds;

    /// <summary>Returns the default if the store is unavailable or refuses the call.</summary>
    public async ValueTask<T?> TryAsync<T>(Func<CancellationToken, ValueTask<T>> call, TimeSpan? timeout = null)
    {
        try
        {
            return await Connection.TryAsync(call, timeout ?? Timeout).ConfigureAwait(false);
        }
        catch (LutraException refused)
        {
            if (Environment.TickCount64 >= silentUntil)
            {
                silentUntil = Environment.TickCount64 + WarningIntervalMillis;
                Connection.Logger.CacheBypassed(Keys.Prefix, refused.Message);
            }

            return default;
        }
    }

    public ValueTask<Found> ReadAsync(string key) => TryAsync(async token =>
    {
        var read = await store.RangeAsync(new RangeOperation(Keys.Entry(key)), token).ConfigureAwait(false);
        if (read.KeyValues is not [var stored])
            return new Found(null, WrittenAt: default, read.Revision);
        var entry = TaggedEntry.Read(stored.Value);
        var counts = entry is not null && (entry.IsClaim || entry.DeadlineMillis > NowMillis)
            && (await Task.WhenAll(entry.Tags.Select(HasExistedAsync)).ConfigureAwait(false)).All(hasExisted => hasExisted);
        return new Found(counts ? entry : null, stored.ModRevision, read.Revision);

        async Task<bool> HasExistedAsync(string tag) =>
            await store.GetAsync(Keys.Tag(tag).From, default, token).ConfigureAwait(false) is { } found
            && found.CreateRevision <= stored.ModRevision;
    });

    /// <summary>Writes an entry and keeps its tags alive.</summary>
    /// <param name="key">Null: writes only the tags.</param>
    /// <param name="lifetime">How long the keys must exist.</param>
    /// <param name="announced">A name for the feed.</param>
    /// <returns>Null if the entry exceeds a limit or the budget, or the store has failed.</returns>
    public ValueTask<TransactionResult?> WriteAsync(
        string? key, TaggedEntry entry, TimeSpan lifetime, ImmutableArray<Compare> conditions, string? announced = null)
    {
        KeyRange[] tags = [.. entry.Tags.Select(Keys.Tag)];
        if (entry.Value.Length > ValueBytesMax || tags.Length > TaggedEntry.TagsMax || !tags.All(CacheKeys.Fits))
            return default;

        // Big-endian, so that the store can compare deadlines as values.
        var deadline = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(deadline, DeadlineAfter(lifetime));
        PutOperation[] puts = key is null ? [] : [new(Keys.Entry(key).From, entry.ToBytes())];
        PutOperation[] announcements = announced is null ? [] : [Keys.Announce(announced)];
        var cost = puts.Concat(announcements).Sum(put => CacheLedger.CostOf(put.Key, put.Value.Length))
            + tags.Sum(tag => CacheLedger.CostOf(tag.From, deadline.Length));
        return TryAsync(
            token => Budget.TryWriteAsync(
                cost, () => Leases.WriteAsync(Bounded(lifetime), lease => store.TransactAsync(With(lease), token), token), token),
            announced is null ? Timeout : ChangeTimeout);

        TransactionOperation With(long lease) => new(
            conditions,
            [.. puts.Select(put => put with { Lease = lease }), .. tags.Select(tag => Extend(tag, lease)), .. announcements], []);

        TransactionOperation Extend(KeyRange tag, long lease) => new(
            [new Compare(tag, CompareTarget.Value, CompareResult.Greater, Value: deadline)], [],
            [new PutOperation(tag.From, deadline, lease)]);
    }

    /// <param name="Entry">Null if there is none that counts.</param>
    /// <param name="WrittenAt">The revision of whatever the key holds; none if it does not exist.</param>
    /// <param name="ReadAt">The revision at which this was true; none if the store was not read.</param>
    internal readonly record struct Found(TaggedEntry? Entry, Revision WrittenAt, Revision ReadAt);
}
