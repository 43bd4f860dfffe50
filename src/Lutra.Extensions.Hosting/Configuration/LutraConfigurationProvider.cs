using Lutra.Abstractions.Threading;
using Lutra.Client.Connections;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Stores;
using Lutra.Settings.Documents;
using Lutra.Settings.Rollouts;
using Lutra.Settings.Secrets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// The keys of a prefix as configuration. Each change of the store is published as a whole or not at all. The host's options are known
/// only from <see cref="Guard"/> on, so the settings that were published until then are tried afterwards. Thread-safe.
/// </summary>
internal sealed class LutraConfigurationProvider : ConfigurationProvider, IDisposable
{
    // The combinations of this many other providers are tried, which are 63.
    private const int PartnersMax = 6;

    private static readonly TimeSpan LeavingTimeout = TimeSpan.FromSeconds(3);

    private readonly LutraConfigurationSource source;
    private readonly LutraConfigurationOptions options;
    private readonly string prefix;
    private readonly bool mayBeginEmpty;
    private readonly SettingsReader reader;
    private readonly RolloutStore? rolloutKeys;
    private readonly SettingsRollout? rollout;
    private readonly SettingsFile? file;
    private readonly SecretKeyRing secrets;
    private readonly FailureReporter reporter;
    private readonly Attempts loads;
    private readonly CancellationTokenSource ending = new();

    // Guards the state of this provider until it has a trial, whose gate then takes over.
    private readonly Lock ownGate = new();

    // What the host can start with if its options refuse the newest settings, the best first.
    private readonly List<SettingsVersion> spares = [];

    // The reports that wait for a log. Its lock guards both fields.
    private readonly Queue<LutraFailureReport> unlogged = [];
    private Action<LutraFailureReport>? log;

    // Decrypting takes milliseconds, so a change of one key does not repeat it for the others.
    private Dictionary<string, string> decrypted = [];
    private SettingsVersion? newest;
    private SettingsVersion? refusedElsewhere;
    private volatile OptionsTrial? trial;
    private volatile bool isNewestRefused;
    private bool hasBegun;
    private Task reporting = Task.CompletedTask;

    public LutraConfigurationProvider(LutraConfigurationSource source, bool isDevelopment)
    {
        (this.source, options, prefix) = (source, source.Options, source.Folder);
        secrets = new SecretKeyRing(options.SecretKeyFiles, $"{nameof(LutraConfigurationOptions)}.{nameof(options.SecretKeyFiles)}");
        log = source.AwaitsHost ? null : ClientFailures.WriteToStandardError;
        Store = source.Open(Log);
        mayBeginEmpty = isDevelopment || Store is IEmbeddedStore;
        reader = new SettingsReader(Store, prefix);
        rolloutKeys = options.Rollout is null ? null : new RolloutStore(Store, options.Rollout);
        rollout = rolloutKeys is null ? null : new SettingsRollout(rolloutKeys, reader.History(), this);
        if (options.FallbackFile is { } path)
            file = new(path, [prefix], reason => Tell($"The settings cannot be saved in {path}.", new(LutraError.InvalidArgument, reason)));
        reporter = new FailureReporter(
            ClientFailures.Of(Store), $"The settings of '{prefix}' are not current, and keep their previous values.",
            $"The settings of '{prefix}' are current again.", Report);
        loads = reporter.Track();
    }

    public ILutraClient Store { get; }

    /// <summary>The settings that the application sees; null if it has none yet.</summary>
    public SettingsVersion? Published { get; private set; }

    private bool Follows => options.ReloadOnChange || rollout is not null;

    public override bool TryGet(string key, out string? value) =>
        OptionsTrial.CandidateOf(this) is { } candidate ? candidate.TryGet(key, out value) : base.TryGet(key, out value);

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        OptionsTrial.CandidateOf(this)?.GetChildKeys(earlierKeys, parentPath) ?? base.GetChildKeys(earlierKeys, parentPath);

    public override void Load()
    {
        var previous = newest?.Revision ?? 0;
        if (hasBegun)
        {
            if (TryRead() is { } again)
                Offer(again.Current, previous);
            return;
        }

        try
        {
            Begin();
        }
        catch
        {
            Dispose();
            throw;
        }

        hasBegun = true;
        if (!Follows)
            return;
        _ = Task.Run(() => reader.FollowAsync(Changed, () => newest?.Revision ?? 0, reporter, ending.Token));
        _ = Task.Run(() => FreezeProbe.RunAsync(Store, reporter, ending.Token));
    }

    /// <summary>Tries the settings on the host's options, now and at each change. Further calls do nothing.</summary>
    /// <exception cref="LutraException">The options refuse required settings, and there are no earlier ones to start with.</exception>
    public void Guard(OptionsTrial given, IHostApplicationLifetime? lifetime, ILogger? hostLogger)
    {
        if (trial is not null)
            return;
        lock (ownGate)
        {
            if (trial is not null)
                return;
            trial = given;
        }

        LogTo(hostLogger is null ? ClientFailures.WriteToStandardError : hostLogger.Report);
        Change(() =>
        {
            given.Providers.Add(this);
            var refusal = newest is null ? null : Record(TryPublish(newest, isFirst: true));
            if (refusal is not null && !spares.Exists(spare => TryPublish(spare, isFirst: true) is null))
            {
                if (!options.Optional && newest!.Variables.Count > 0)
                    throw CannotStart(refusal, "Correct it, or take the change back with \"lutra undo\".");
                (Data, Published) = (new Dictionary<string, string?>(), null);
            }

            spares.Clear();
            return refusal;
        });
        if (rollout is null || lifetime is null)
            return;

        // The report is withdrawn while an embedded node still runs.
        lifetime.ApplicationStarted.Register(() => reporting = Task.Run(() => rollout.RunAsync(ending.Token)));
        lifetime.ApplicationStopping.Register(Stop);
    }

    /// <summary>Publishes the store's settings unless they are refused, or later ones are published.</summary>
    /// <param name="previous">A revision that was seen before these were read.</param>
    /// <returns>Why they are refused, or null.</returns>
    public LutraException? Offer(SettingsVersion settings, long previous) => Change(() =>
    {
        // Reads and the watch can overtake each other. A revision below one that was seen before the read means a replaced store.
        var isFirst = Published is null;
        if (settings.Revision < newest?.Revision && settings.Revision >= previous)
            return settings.Revision <= Published?.Revision ? Judge(settings, isFirst, out _) : TryPublish(settings, isFirst);
        newest = settings;
        return trial is null && refusedElsewhere?.IsSameAs(settings) == true ? null : AdoptNewest();
    });

    /// <summary>Tries refused settings again, because a change of another provider may have made them fit.</summary>
    public void Reconsider()
    {
        if (isNewestRefused && Follows)
        {
            Change(() => isNewestRefused ? AdoptNewest() : null);
            rollout?.Wake();
        }
    }

    // Does not wait for the end of the watch: a reader of the configuration may call this when the watch tells it of a change.
    public void Dispose()
    {
        Stop();
        loads.Dispose();
        LogTo(log ?? ClientFailures.WriteToStandardError);
        if (source.OwnsStore)
            Blocking.Run(Store.DisposeAsync);
    }

    private void Stop()
    {
        ending.Cancel();
        Task.WaitAny([reporting], LeavingTimeout);
    }

    private void Begin()
    {
        var saved = file?.TryRead(out _)?.Layers[0].Keys is { } keys ? new SettingsVersion(0, new(keys, StringComparer.Ordinal)) : null;

        // A node that has restarted without a majority may lack changes that the file has.
        reader.MayReadLocally = saved is null;
        var first = TryRead(hasSaved: saved is not null);
        (newest, refusedElsewhere) = (first?.Current, first is { HasFailed: true } ? first.Current : null);
        var chosen = first is null ? saved : first.HasFailed ? first.Good ?? InsteadOf(first.Current, saved) : first.Current;
        spares.AddRange(new[] { chosen, first?.Good, saved }.OfType<SettingsVersion>().Distinct());
        if (chosen is null || TryPublish(chosen, isFirst: true) is not { } refusal)
            return;
        if (refusal.Error != LutraError.KeyNotFound)
            throw refusal;
        if (!mayBeginEmpty)
            throw CannotStart(refusal, $"Run \"lutra apply FILE --prefix {prefix}\", correct the prefix, or pass optional: true.");
        spares.Clear();
        loads.Failed(refusal);
    }

    /// <summary>The settings to start with if the rollout has halted, and its last good ones are compacted.</summary>
    private SettingsVersion? InsteadOf(SettingsVersion failed, SettingsVersion? saved)
    {
        if (saved?.IsSameAs(failed) == false)
            return saved;
        var halted = rolloutKeys!.ExplainHalt("'lutra rollout status' shows why.");
        return options.Optional ? null : throw CannotStart(halted, $"A {nameof(options.FallbackFile)} would keep the last good ones.");
    }

    private FirstSettings? TryRead(bool hasSaved = false)
    {
        try
        {
            // The host listens only after this. If the keys may come later, it does not wait for its own node to find a majority.
            return Blocking.Run(() => reader.ReadFirstAsync(rolloutKeys, options.Optional && Follows && !hasBegun, ending.Token));
        }
        catch (LutraException outage) when (hasSaved && HttpConnections.IsOutage(outage))
        {
            Tell($"Starting with the settings in {options.FallbackFile}.", outage);
            loads.Failed(outage);
        }
        catch (LutraException failure) when (options.Optional && Follows)
        {
            // The keys come as soon as a server answers.
            loads.Failed(failure);
        }
        catch (LutraException failure) when (options.Optional)
        {
            // Nothing tries again, so this failure has neither a duration nor an end.
            Tell($"The optional settings of '{prefix}' were not read.", failure);
        }

        return null;
    }

    private void Changed(SettingsVersion settings, long previous)
    {
        Offer(settings, previous);
        rollout?.Wake();
    }

    // Listeners are told outside the lock.
    private LutraException? Change(Func<LutraException?> change)
    {
        LutraException? refusal;
        LutraConfigurationProvider[] changed;
        using (EnterGate())
        {
            var before = (trial?.Providers ?? []).Union([this]).Select(each => (Provider: each, each.Data)).ToArray();
            refusal = change();
            changed = [.. before.Where(each => !each.Provider.Shows(each.Data)).Select(each => each.Provider)];
        }

        foreach (var provider in changed)
        {
            try
            {
                provider.OnReload();
            }
            catch (AggregateException)
            {
                // A listener failed. Later changes must still arrive.
            }
        }

        return refusal;
    }

    private Lock.Scope EnterGate()
    {
        if (trial is null)
        {
            var own = ownGate.EnterScope();
            if (trial is null)
                return own;
            own.Dispose();
        }

        return trial.Gate.EnterScope();
    }

    private bool Shows(IDictionary<string, string?> data) => data == Data || (data.Count == Data.Count && Data.All(data.Contains));

    /// <summary>Publishes the newest settings, if need be together with those that other providers have had refused.</summary>
    private LutraException? AdoptNewest()
    {
        var refusal = TryPublish(newest!, isFirst: Published is null);
        if (refusal is null || CandidateOfNewest() is not { } own || trial is null)
            return Record(refusal);

        List<OptionsTrial.Candidate[]> groups = [[own]];
        var waiting = trial.Providers.Where(each => each != this && each.isNewestRefused && !each.ending.IsCancellationRequested);
        foreach (var partner in waiting.Select(each => each.CandidateOfNewest()).OfType<OptionsTrial.Candidate>().Take(PartnersMax))
            groups.AddRange(groups.ConvertAll<OptionsTrial.Candidate[]>(group => [.. group, partner]));
        if (groups.Skip(1).FirstOrDefault(trial.Accepts) is not { } fitting)
            return Record(refusal);

        // Nothing slow may come between these, because readers take no lock.
        foreach (var candidate in fitting)
            candidate.Owner.Data = candidate.Settings;
        foreach (var provider in fitting.Select(candidate => candidate.Owner))
        {
            provider.Record(provider.TryPublish(provider.newest!, isFirst: false));
            provider.rollout?.Wake();
        }

        return null;
    }

    private OptionsTrial.Candidate? CandidateOfNewest() => Prepare(newest!, out var data) is null ? new(this, data) : null;

    /// <summary>Notes and reports the verdict on the newest settings.</summary>
    private LutraException? Record(LutraException? refusal)
    {
        isNewestRefused = refusal is not null;
        if (refusal is null)
            loads.Succeeded();
        else
            loads.Failed(new LutraException(refusal.Error, $"{refusal.Message} Later changes wait until that is corrected.", refusal));
        return refusal;
    }

    private LutraException? TryPublish(SettingsVersion settings, bool isFirst)
    {
        if (Judge(settings, isFirst, out var data) is { } refusal)
            return refusal;
        if (Published?.IsSameAs(settings) != true && (hasBegun || !settings.IsFromFile))
            file?.TryWrite(DateTimeOffset.UtcNow, [new(prefix, new(settings.Variables))]);
        (Data, Published) = (data, settings);
        return null;
    }

    /// <param name="isFirst">Whether the application has yet to see settings. They are then compared with none, and with spares.</param>
    private LutraException? Judge(SettingsVersion settings, bool isFirst, out Dictionary<string, string?> data)
    {
        if (Prepare(settings, out data) is { } unusable)
            return unusable;
        if (trial is null || (!isFirst && Shows(data)))
            return null;

        List<Dictionary<string, string?>> before = [isFirst ? [] : new(Data, StringComparer.OrdinalIgnoreCase)];
        foreach (var spare in spares.Skip(spares.IndexOf(settings) + 1))
        {
            if (Prepare(spare, out var earlier) is null)
                before.Add(earlier);
        }

        // A service must not stop a start on good settings. Those at which the rollout has halted get the whole trial.
        var usesServices = !isFirst || refusedElsewhere?.IsSameAs(settings) == true;
        var fault = trial.FaultOf(this, data, [.. before], isRunning: !isFirst, usesServices);
        return fault is null ? null : new(LutraError.InvalidArgument, fault);
    }

    /// <summary>Decrypts settings, and gives them their names in the configuration.</summary>
    /// <returns>Why no options could use them, or null.</returns>
    private LutraException? Prepare(SettingsVersion settings, out Dictionary<string, string?> data)
    {
        data = new(StringComparer.OrdinalIgnoreCase);
        if (settings.Variables.Count == 0 && !options.Optional)
            return new(LutraError.KeyNotFound, $"The prefix '{prefix}' has no settings.");
        try
        {
            Dictionary<string, string> texts = [];
            foreach (var (path, value) in settings.Variables)
            {
                texts[value] = decrypted.GetValueOrDefault(value) ?? secrets.Decrypt(prefix + path, value);
                data[SettingNames.Configuration(path)] = texts[value];
            }

            decrypted = texts;
            return null;
        }
        catch (LutraException undecryptable)
        {
            return undecryptable;
        }
    }

    private LutraException CannotStart(LutraException refusal, string remedy) =>
        new(refusal.Error, $"The application cannot start with the settings of '{prefix}'. {refusal.Message} {remedy}");

    private void Tell(string what, LutraException cause) => Boundary.Unowned.Run(() => Report(new($"{what} {cause.Message}", cause)));

    private void Log(LutraFailureReport report)
    {
        lock (unlogged)
        {
            if (log is null)
            {
                unlogged.Enqueue(report);
                return;
            }
        }

        log(report);
    }

    private void LogTo(Action<LutraFailureReport> destination)
    {
        lock (unlogged)
        {
            log = destination;
            while (unlogged.TryDequeue(out var report))
                Boundary.Unowned.Run(() => destination(report));
        }
    }

    private void Report(LutraFailureReport report)
    {
        if (report.Cause is LutraException cause && options.OnReloadError is { } onError)
            onError(new LutraException(cause.Error, report.Message, cause));
        else if (report.Cause is null && options.OnReloadResumed is { } onResumed)
            onResumed();
        else
            Log(report);
    }
}
