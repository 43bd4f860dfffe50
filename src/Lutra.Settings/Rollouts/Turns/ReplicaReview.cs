using Lutra.Abstractions.Text;

namespace Lutra.Settings.Rollouts.Turns;

/// <summary>
/// Records what <see cref="ChangeFinder"/> concludes about a running program: in the fallback file, in the rollout's keys and in the
/// replica's report. A review may fail at any point, because the next one starts from the store again. The replica runs one at a time.
/// </summary>
internal sealed class ReplicaReview(ChangeFinder finder, RolloutStore store, Registration registration, IReplicaHost host)
{
    // The program that was ready at the previous review, if any.
    private IReplicaProgram? lastReady;

    /// <summary>Reports the replica's state, and returns the settings that it should try, if any.</summary>
    public async Task<PendingChange?> RunAsync(IReplicaProgram program, CancellationToken cancellationToken)
    {
        var seen = await finder.ObserveAsync(program, cancellationToken);
        if (seen.HasCurrent)
            program.Settings = program.Settings.IsFromFile ? seen.Current : seen.Current with { Revision = program.Settings.Revision };
        if (seen.IsReady)
            host.SaveFallback(program.Settings.Layers);

        if (seen.State.Failure is { } ended && !await finder.HasFailedAsync(seen.Current, ended, cancellationToken))
        {
            await store.ClearAsync(ended, cancellationToken);
            seen = seen with { State = seen.State with { Failure = null } };
        }

        // After a compaction, new replicas would take settings that were written again for corrected ones.
        if (seen.State.Failure is { } standing && !seen.HasCurrent && seen.Current.WrittenAt > standing.Revision)
            await store.ConfirmAsync(standing, seen.Current.Revision, cancellationToken);

        // Before the report: a starting replica that sees this one serve must also see the good revision.
        if (await finder.FindGoodRevisionAsync(seen, program.Settings.Revision, cancellationToken) is { } good)
            await store.RecordGoodAsync(good, cancellationToken);

        // A program that has just become ready takes the place of one that is down.
        if (seen.IsReady && lastReady != program && seen.State.Down is not null)
            await store.ClearDownAsync(cancellationToken);
        lastReady = seen.IsReady ? program : null;

        if (seen.State.Failure is null)
            finder.ForgetUnusable();
        var change = await finder.FindChangeAsync(seen, program, cancellationToken);
        if (!program.HasExited)
            await ReportAsync(seen, seen.ReplicaState(change), program.Settings.Revision, cancellationToken);
        else if (change is null && !seen.HasCurrent)
            host.Warn($"The current settings are not tried, because they have failed. {PrintableText.Of($"{seen.State.Failure}")}");
        return change;
    }

    private async Task ReportAsync(Observation seen, string state, long revision, CancellationToken cancellationToken)
    {
        if (state == ReplicaReport.Halted && registration.Report.State != state)
            host.Warn($"The program keeps its settings until the next change. {PrintableText.Of($"{seen.State.Failure}")}");
        registration.Report = new(registration.Report.Name, state, revision, seen.State.Request, seen.IsReady);
        await registration.PublishAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
