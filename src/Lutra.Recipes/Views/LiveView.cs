using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Lutra.Abstractions.Threading;
using Lutra.Recipes.Views;

namespace Lutra;

/// <summary>
/// The keys with a prefix as a dictionary in memory that follows the store, across outages and compactions. Its keys lack the prefix.
/// Lookups neither allocate nor wait, and the changes of a transaction appear together. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values. All readers share them, so it should be immutable.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a view first, and a dictionary second.")]
public sealed class LiveView<T> : IReadOnlyDictionary<string, T>, IAsyncDisposable
{
    // One handler must not keep the changes from the view and its other readers.
    private static readonly Boundary Handlers = new(failed: static _ => { });

    private readonly int prefixBytes;
    private readonly Func<KeyValue, T> parse;
    private readonly RangeFollower follower;
    private volatile ImmutableDictionary<string, T> values = ImmutableDictionary.Create<string, T>(StringComparer.Ordinal, new Never());
    private volatile ImmutableDictionary<string, Exception> errors = ImmutableDictionary<string, Exception>.Empty;

    internal LiveView(ILutraClient client, string prefix, Func<KeyValue, T> parse)
    {
        var bytes = Encoding.UTF8.GetBytes(prefix);
        (prefixBytes, this.parse) = (bytes.Length, parse);
        follower = new RangeFollower(
            client, KeyRange.Prefix(bytes), $"The view of '{prefix}'", isAwaited: true, (batch, _) => Apply(batch));
    }

    /// <summary>
    /// Raised for each changed key, in order, once the view shows the change. The view waits for the handlers, and ignores their
    /// exceptions. If changes were compacted during an outage, it reports their net effect.
    /// </summary>
    public event Action<ViewChange<T>>? Changed;

    /// <summary>The view has all changes up to this revision.</summary>
    public Revision Revision => follower.Revision;

    /// <summary>
    /// The view has every change that was acknowledged this long ago. Changes normally arrive within milliseconds, but the proof takes up
    /// to three seconds. It grows while this process cannot reach a majority of the cluster.
    /// </summary>
    public TimeSpan Staleness => follower.Staleness;

    /// <summary>
    /// The keys whose values could not be parsed, with the reasons. They are missing from the view until they are corrected.
    /// </summary>
    public IReadOnlyDictionary<string, Exception> Errors => errors;

    /// <summary>The current content, which no later change affects. Use it to read several keys at one revision.</summary>
    public IReadOnlyDictionary<string, T> Snapshot => values;

    /// <inheritdoc/>
    public int Count => values.Count;

    /// <inheritdoc/>
    public IEnumerable<string> Keys => values.Keys;

    /// <inheritdoc/>
    public IEnumerable<T> Values => values.Values;

    /// <inheritdoc/>
    public T this[string key] => values[key];

    /// <summary>Waits until the view has all changes up to a revision. Pass the revision of a write to read that write.</summary>
    /// <exception cref="LutraException">The store has stopped or denies the watch, or the view was disposed.</exception>
    public ValueTask WaitForAsync(Revision revision, CancellationToken cancellationToken = default) =>
        follower.WaitForAsync(revision, cancellationToken);

    /// <inheritdoc/>
    public bool ContainsKey(string key) => values.ContainsKey(key);

    /// <inheritdoc/>
    public bool TryGetValue(string key, [MaybeNullWhen(false)] out T value) => values.TryGetValue(key, out value);

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, T>> GetEnumerator() => values.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Stops following the store. The view keeps its last content.</summary>
    public ValueTask DisposeAsync() => follower.DisposeAsync();

    private void Apply(WatchBatch batch)
    {
        var (next, invalid) = (values.ToBuilder(), errors.ToBuilder());
        List<ViewChange<T>> changes = [];
        foreach (var change in batch.Events)
        {
            var key = Encoding.UTF8.GetString(change.Current.Key.Span[prefixBytes..]);
            invalid.Remove(key);
            if (!change.IsDelete && TryParse(change.Current, key, invalid, out var value))
                changes.Add(new ViewChange<T>(key, IsRemoved: false, next[key] = value, change.Current.ModRevision));
            else if (next.Remove(key, out var removed))
                changes.Add(new ViewChange<T>(key, IsRemoved: true, removed, change.Current.ModRevision));
        }

        (errors, values) = (invalid.ToImmutable(), next.ToImmutable());
        var handlers = Changed?.GetInvocationList() ?? [];
        foreach (var change in changes)
            Array.ForEach(handlers, handler => Handlers.Run(() => ((Action<ViewChange<T>>)handler)(change)));
    }

    private bool TryParse(
        KeyValue found, string key, ImmutableDictionary<string, Exception>.Builder invalid, [MaybeNullWhen(false)] out T value)
    {
        try
        {
            value = parse(found);
            return true;
        }
        catch (Exception failure)
        {
            (invalid[key], value) = (failure, default);
            return false;
        }
    }

    // The dictionary would keep an old value that the user's type calls equal to the new one.
    private sealed class Never : IEqualityComparer<T>
    {
        public bool Equals(T? x, T? y) => false;

        public int GetHashCode(T obj) => 0;
    }
}

/// <summary>A change of one key of a <see cref="LiveView{T}"/>.</summary>
/// <param name="Key">The key without the prefix.</param>
/// <param name="IsRemoved">The key was deleted, or its new value could not be parsed.</param>
/// <param name="Value">The new value; for a removed key, its last one.</param>
/// <param name="Revision">The revision of the change.</param>
public sealed record ViewChange<T>(string Key, bool IsRemoved, T Value, Revision Revision);
