using System.Text;
using Lutra.Documents;
using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Hosting;

/// <summary>The keys of a range as configuration. Applies each change of the store as a whole.</summary>
internal sealed class LutraConfigurationProvider : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMilliseconds(400);

    private readonly LutraConfigurationSource source;
    private readonly ILutraClient store;
    private readonly KeyRange range;
    private readonly int prefixSizeBytes;
    private readonly CancellationTokenSource ending = new();
    private readonly Lock gate = new();
    private Revision readAt;
    private Task? following;

    public LutraConfigurationProvider(LutraConfigurationSource source)
    {
        this.source = source;
        store = source.Open();
        var prefix = Encoding.UTF8.GetBytes(source.Prefix);
        (range, prefixSizeBytes) = (KeyRange.Prefix(prefix), prefix.Length);
    }

    public override void Load()
    {
        try
        {
            // The host listens only after this. If the keys may come later, it does not wait for its own node to find a majority.
            var mayComeLater = source is { IsOptional: true, ReloadsOnChange: true } && following is null && store is IEmbeddedStore;
            Blocking.Run(mayComeLater ? ReadSoonAsync : ReadBestAsync);
        }
        catch (LutraException) when (source.IsOptional)
        {
            // With reloading, the keys come as soon as a server answers.
        }

        if (source.ReloadsOnChange)
            following ??= Task.Run(FollowAsync);
    }

    // Does not wait for the end of the loop: a reader of the configuration may call this when the loop tells it of a change.
    public void Dispose()
    {
        ending.Cancel();
        if (source.OwnsStore)
            Blocking.Run(store.DisposeAsync);
    }

    private async ValueTask ReadBestAsync() =>
        await ReadAsync(await store.BestReadOptionsAsync(range, ending.Token).ConfigureAwait(false), ending.Token).ConfigureAwait(false);

    private async ValueTask ReadSoonAsync()
    {
        foreach (var consistency in (Consistency[])[Consistency.Linearizable, Consistency.Local])
        {
            using var timeout = new CancellationTokenSource(StartTimeout);
            var reading = ReadAsync(new ReadOptions(consistency), timeout.Token).AsTask();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompletedSuccessfully)
                return;
        }
    }

    private async ValueTask ReadAsync(ReadOptions options, CancellationToken cancellationToken)
    {
        var previous = readAt;
        var found = await store.RangeAsync(new RangeOperation(range), options, cancellationToken).ConfigureAwait(false);
        Publish(found.KeyValues.Select(entry => KeyValuePair.Create(PathOf(entry), entry.Text())), found.Revision, previous);
    }

    private Task FollowAsync()
    {
        // By path, because several keys can spell the same setting, and deleting one must uncover the other.
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var previous = readAt;
        return new ListAndWatch(store, range) { MayBeginLocally = true }.FollowAsync(
            batch =>
            {
                Apply(batch, values, previous);
                previous = batch.Revision;
            },
            interrupted: _ => previous = readAt, ending.Token);
    }

    private void Apply(WatchBatch batch, SortedDictionary<string, string> values, Revision previous)
    {
        foreach (var change in batch.Events)
        {
            if (change.IsDelete)
                values.Remove(PathOf(change.Current));
            else
                values[PathOf(change.Current)] = change.Current.Text();
        }

        try
        {
            if (Publish(values, batch.Revision, previous))
                OnReload();
        }
        catch (AggregateException)
        {
            // A listener failed, usually on a value that cannot be bound. Its readers get that error; the correction must still arrive.
        }
    }

    // Returns whether a setting has changed.
    private bool Publish(IEnumerable<KeyValuePair<string, string>> values, Revision revision, Revision previous)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (path, value) in values)
            data[SettingOf(path)] = value;
        lock (gate)
        {
            // A reload and the watch can overtake each other. A revision below one that was seen before the read means a replaced store.
            if (revision < readAt && revision >= previous)
                return false;
            var hasChanged = data.Count != Data.Count || !data.All(Data.Contains);
            (Data, readAt) = (data, revision);
            return hasChanged;
        }
    }

    // After the prefix "shop", the first separator of "shop/Mail/Port" is not part of the name.
    private string SettingOf(string path)
    {
        var name = SettingNames.Configuration(path);
        return source.Prefix is [.., not ('/' or ':')] && name is [':', .. var rest] ? rest : name;
    }

    private string PathOf(KeyValue entry) => Encoding.UTF8.GetString(entry.Key.Span[prefixSizeBytes..]);
}
