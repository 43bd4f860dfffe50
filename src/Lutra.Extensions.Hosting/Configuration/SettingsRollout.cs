using System.Threading.Channels;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Views;
using Lutra.Settings.Rollouts;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// An application's part in a rollout: it records its verdict on the current settings in the keys that <c>lutra run</c> uses. A trial stops
/// nothing, so it needs no turn. A review may fail at any point, because the next one starts from the store again.
/// </summary>
internal sealed class SettingsRollout(RolloutStore store, SettingsHistory history, LutraConfigurationProvider provider)
{
    private readonly Channel<bool> due = Channel.CreateBounded<bool>(1);

    public void Wake() => due.Writer.TryWrite(true);

    public async Task RunAsync(CancellationToken ending)
    {
        using var untraced = StoreDiagnostics.Suppress();
        var reporter = new FailureReporter(
            ClientFailures.Of(store.Client), $"The rollout '{store.Prefix}' gets no reports from this replica for now.",
            $"The rollout '{store.Prefix}' gets reports again.");
        using var attempts = reporter.Track();
        foreach (var range in store.Watched)
            _ = new ListAndWatch(store.Client, range) { Reporter = reporter }.FollowAsync(_ => Wake(), interrupted: null, ending);
        var registration = new Registration(store);
        await using var registered = registration.ConfigureAwait(false);
        registration.KeepPublishing();
        while (await due.Reader.ReadAsync(ending).ConfigureAwait(false))
        {
            try
            {
                await ReviewAsync(registration, ending).ConfigureAwait(false);
                attempts.Succeeded();
            }
            catch (LutraException failure)
            {
                attempts.Failed(failure.Error == LutraError.Denied ? store.ExplainDenial(failure) : failure);
                await Task.Delay(RolloutStore.RetryDelay, ending).ConfigureAwait(false);
                Wake();
            }
        }
    }

    private async Task ReviewAsync(Registration registration, CancellationToken ending)
    {
        var state = await store.ReadAsync(ending).ConfigureAwait(false);
        var current = await history.ReadAsync(state.Revision, ending).ConfigureAwait(false);
        var refusal = current.Fault is null ? provider.Offer(current, previous: 0) : throw current.Fault;
        var good = state.Good > 0 ? await history.ReadAsync(state.Good, ending).ConfigureAwait(false) : null;
        if (refusal is not null && good is { Fault: null })
            provider.Offer(good, previous: 0);

        // A failure that has ended goes before the report, or "lutra rollout status" would take it for the verdict on these settings.
        var failure = state.Failure;
        if (failure is not null && await HasEndedAsync(failure, current, refusal is null, registration, ending).ConfigureAwait(false))
        {
            await store.ClearAsync(failure, ending).ConfigureAwait(false);
            failure = null;
        }

        if (refusal is null && good?.IsSameAs(current) != true)
            await store.RecordGoodAsync(current.Revision, ending).ConfigureAwait(false);

        // A new failure comes after the report, or a replica that accepts the settings would clear it.
        var (name, kept) = (registration.Report.Name, provider.Published);
        var verdict = refusal is null ? ReplicaReport.Ready : ReplicaReport.Halted;
        registration.Report = new(name, verdict, kept?.Revision ?? 0, state.Request, Serving: true);
        await registration.PublishAsync(ending).ConfigureAwait(false);
        var before = kept is { IsFromFile: false } ? kept : good;
        if (refusal is not null && failure is null)
            await RecordAsync(new(name, refusal.Message, current.Revision, []), before, current, ending).ConfigureAwait(false);
    }

    // A failure ends when the settings have changed, or when the last replica that refused them has left.
    private async Task<bool> HasEndedAsync(
        RolloutFailure failure, SettingsVersion current, bool isAccepted, Registration registration, CancellationToken ending)
    {
        var failed = await history.ReadAsync(failure.Revision, ending).ConfigureAwait(false);
        if (failed.IsGone || !failed.IsSameAs(current))
            return !failed.IsGone || isAccepted;
        return isAccepted && !(await registration.ReadOthersAsync(ending)
            .ConfigureAwait(false)).Exists(other => other.State == ReplicaReport.Halted);
    }

    private async Task RecordAsync(RolloutFailure failure, SettingsVersion? kept, SettingsVersion current, CancellationToken ending)
    {
        var (changes, keptUntil) = kept is null ? ([], 0) : await history.ChangesAsync(kept, current, ending).ConfigureAwait(false);

        // If the bad change closely followed a good one, this replica has seen only both together.
        foreach (var revision in changes.SkipLast(1).Reverse())
        {
            var between = await history.ReadAsync(revision, ending).ConfigureAwait(false);
            if (between.Fault is null && provider.Offer(between, previous: 0) is null)
            {
                await RecordAsync(failure, between, current, ending).ConfigureAwait(false);
                return;
            }
        }

        // The recorded revision may be months old and compacted, whereas the one just before the change is readable.
        await store.RecordGoodAsync(keptUntil, ending).ConfigureAwait(false);
        long[] undo = changes.Count > SettingsHistory.ChangesMax ? [] : [.. changes.OrderDescending()];
        await store.RecordFailureAsync(failure with { Undo = undo }, keptUntil, ending).ConfigureAwait(false);
    }
}
