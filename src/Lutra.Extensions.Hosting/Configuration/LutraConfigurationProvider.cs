using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Abstractions.Coordination;
using Lutra.Abstractions.Documents;
using Lutra.Abstractions.Failures;
using Lutra.Abstractions.Threading;
using Lutra.Abstractions.Watches;
using Lutra.Extensions.Hosting.Secrets;
using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Hosting.Configuration;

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
    private readonly SecretKeyRing secrets;

    // Decrypting takes milliseconds, so a change of one key does not repeat it for the others.
    private readonly ConditionalWeakTable<KeyValue, string> texts = [];
    private readonly FailureReporter reporter;
    private readonly Attempts loads;
    private Revision readAt;
    private Task? following;

    public LutraConfigurationProvider(LutraConfigurationSource source)
    {
        this.source = source;
        secrets = new SecretKeyRing(
            source.Options.SecretKeyFiles, $"{nameof(LutraConfigurationOptions)}.{nameof(LutraConfigurationOptions.SecretKeyFiles)}");
        store = source.Open();
        var prefix = Encoding.UTF8.GetBytes(source.Prefix);
        (range, prefixSizeBytes) = (KeyRange.Prefix(prefix), prefix.Length);
        reporter = new FailureReporter(
            ClientFailures.Of(store), $"The settings of '{source.Prefix}' are not current, and keep their previous values.",
            $"The settings of '{source.Prefix}' are current again.", Report);
        loads = reporter.Track();
    }

    public override void Load()
    {
        var previous = readAt;
        if (TryRead() is { } found)
            Publish(found.KeyValues.Where(StoredSettings.IsSetting), found.Revision, previous);
        if (source.Options.ReloadOnChange)
            following ??= Task.Run(() => Task.WhenAll(FollowAsync(), FreezeProbe.RunAsync(store, reporter, ending.Token)));
    }

    // Does not wait for the end of the loop: a reader of the configuration may call this when the loop tells it of a change.
    public void Dispose()
    {
        ending.Cancel();
        loads.Dispose();
        if (source.OwnsStore)
            Blocking.Run(store.DisposeAsync);
    }

    private RangeResult? TryRead()
    {
        try
        {
            // The host listens only after this. If the keys may come later, it does not wait for its own node to find a majority.
            var mayComeLater = source.Options is { Optional: true, ReloadOnChange: true } && following is null && store is IEmbeddedStore;
            return Blocking.Run<RangeResult?>(mayComeLater ? ReadSoonAsync : ReadBestAsync);
        }
        catch (LutraException failure) when (source.Options is { Optional: true, ReloadOnChange: true })
        {
            // The keys come as soon as a server answers.
            loads.Failed(failure);
            return null;
        }
        catch (LutraException failure) when (source.Options.Optional)
        {
            // Nothing tries again, so this failure has neither a duration nor an end.
            var report = new LutraFailureReport($"The optional settings of '{source.Prefix}' were not read. {failure.Message}", failure);
            Boundary.Unowned.Run(() => Report(report));
            return null;
        }
    }

    private async ValueTask<RangeResult?> ReadBestAsync() =>
        await ReadAsync(await store.BestReadOptionsAsync(range, ending.Token).ConfigureAwait(false), ending.Token).ConfigureAwait(false);

    private async ValueTask<RangeResult?> ReadSoonAsync()
    {
        foreach (var consistency in (Consistency[])[Consistency.Linearizable, Consistency.Local])
        {
            using var timeout = new CancellationTokenSource(StartTimeout);
            var reading = ReadAsync(new ReadOptions(consistency), timeout.Token);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompletedSuccessfully)
                return await reading.ConfigureAwait(false);
        }

        return null;
    }

    private async Task<RangeResult> ReadAsync(ReadOptions options, CancellationToken cancellationToken) =>
        await store.RangeAsync(new RangeOperation(range), options, cancellationToken).ConfigureAwait(false);

    private Task FollowAsync()
    {
        // By path, because several keys can spell the same setting, and deleting one must uncover the other.
        var values = new SortedDictionary<string, KeyValue>(StringComparer.Ordinal);
        var previous = readAt;
        return new ListAndWatch(store, range) { MayBeginLocally = true, Reporter = reporter }.FollowAsync(
            batch =>
            {
                Apply(batch, values, previous);
                previous = batch.Revision;
            },
            interrupted: _ => previous = readAt, ending.Token);
    }

    private void Apply(WatchBatch batch, SortedDictionary<string, KeyValue> values, Revision previous)
    {
        foreach (var change in batch.Events)
        {
            if (change.IsDelete || !StoredSettings.IsSetting(change.Current))
                values.Remove(PathOf(change.Current));
            else
                values[PathOf(change.Current)] = change.Current;
        }

        try
        {
            if (Publish(values.Values, batch.Revision, previous))
                OnReload();
        }
        catch (LutraException undecryptable)
        {
            loads.Failed(undecryptable);
        }
        catch (AggregateException)
        {
            // A listener failed, usually on a value that cannot be bound. Its readers get that error; the correction must still arrive.
        }
    }

    private void Report(LutraFailureReport report)
    {
        if (report.Cause is LutraException cause && source.Options.OnReloadError is { } onError)
            onError(new LutraException(cause.Error, report.Message, cause));
        else if (report.Cause is null && source.Options.OnReloadResumed is { } onResumed)
            onResumed();
        else
            ClientFailures.WriteToStandardError(report);
    }

    // Returns whether a setting has changed. Changes nothing if a secret cannot be decrypted.
    private bool Publish(IEnumerable<KeyValue> settings, Revision revision, Revision previous)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var setting in settings)
            data[SettingOf(PathOf(setting))] = texts.GetValue(setting, each => secrets.Decrypt(each.KeyText(), each.Text()));
        loads.Succeeded();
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
