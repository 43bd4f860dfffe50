using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>Waits for a rollout. Only reports that answer its own request count, since an older one may predate the change.</summary>
internal sealed class RolloutStatusCommand : ClientCommand
{
    private const string Unconfirmed = "unconfirmed";

    private readonly Argument<string> prefix = new("prefix") { Description = "The prefix that the replicas have as --rollout" };
    private readonly DurationOption wait = new("--wait", "Give up after this time [default: 10m without progress]");
    private readonly Option<int?> replicas = new("--replicas") { Description = "Also wait until at least this many are registered" };
    private readonly Option<bool> steady = new("--steady")
    {
        Description = "Also wait until each has served for its --min-serving, so that a deployment may stop the next",
    };

    private RolloutStatusCommand()
        : base("status", "Waits until all replicas run with the current settings")
    {
        Add(prefix);
        Add(wait);
        Add(replicas);
        Add(steady);
    }

    public static Command CreateGroup() => new("rollout", "Follows a change of settings across replicas") { new RolloutStatusCommand() };

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var store = new RolloutStore(client, parsed.GetRequiredValue(prefix));
        var (limit, expected) = (wait.Bounded(parsed, secondsMin: 1, daysMax: 49), parsed.GetValue(replicas));
        if (store.Prefix.Length == 0)
            throw JobCommand.Usage("Specify a prefix, as in: lutra rollout status rollouts/shop/");
        if (expected < 1)
            throw JobCommand.Usage("--replicas must be at least 1.");
        try
        {
            var progress = await WaitAsync(store, expected, parsed.GetValue(steady), limit, cancellationToken);
            Show(progress, writer);
            await ExplainAsync(progress, store, cancellationToken);
            return progress.Code;
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            throw store.ExplainDenial(denied);
        }
    }

    private static async Task<RolloutProgress> WaitAsync(
        RolloutStore store, int? expected, bool awaitsSteady, TimeSpan? limit, CancellationToken cancellationToken)
    {
        var deadline = new RolloutDeadline(limit, TimeProvider.System);
        long? request = null;
        var progress = await ReadAsync();
        for (var shown = ""; progress.Code == ExitCode.UnknownOutcome && !deadline.HasPassed(progress.Ready);)
        {
            string line;
            try
            {
                // Nothing is written under a mistyped prefix.
                if (progress.Replicas.Count > 0)
                    request ??= await store.RequestReportsAsync(cancellationToken);
                var latest = await ReadAsync();

                // A failure can end with the last replica that it halted, so the others are asked again when one has left.
                if (latest.Code == ExitCode.Error && latest.Replicas.Count < progress.Replicas.Count)
                {
                    request = await store.RequestReportsAsync(cancellationToken);
                    latest = await ReadAsync();
                }

                progress = latest;
                line = $"{progress.Ready} of {Math.Max(progress.Replicas.Count, expected ?? 0)} replicas are ready.";
                if (progress is { Code: ExitCode.UnknownOutcome, WaitingFor: { } awaited })
                    line += $" {ResultWriter.Text(awaited)}";
            }
            catch (LutraException failure) when (ErrorOutput.ExitCodeOf(failure) is ExitCode.Unavailable or ExitCode.UnknownOutcome)
            {
                line = $"Still waiting. {failure.Message}";
            }

            if (line != shown)
                ErrorOutput.Hint(shown = line);
            if (progress.Code == ExitCode.UnknownOutcome)
                await Task.Delay(RolloutStore.RetryDelay, cancellationToken);
        }

        return progress;

        async Task<RolloutProgress> ReadAsync()
        {
            var reports = (await store.ReadReplicasAsync(exceptKey: null, cancellationToken)).ConvertAll(
                report => report.Answers >= request || !report.IsSettled() ? report : report with { State = Unconfirmed });
            var state = await store.ReadAsync(cancellationToken);
            return new RolloutProgress(reports, state, expected) { Unsteady = awaitsSteady ? reports.Find(report => report.Steady != true) : null };
        }
    }

    private static void Show(RolloutProgress progress, ResultWriter writer)
    {
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["complete"] = progress.Code == ExitCode.Ok,
                ["good_revision"] = progress.State.Good,
                ["failure"] = JsonSerializer.SerializeToNode(progress.State.Failure, typeof(RolloutFailure), RolloutJson.Default),
                ["waiting_for"] = progress.WaitingFor,
                ["replicas"] = JsonSerializer.SerializeToNode(progress.Replicas, RolloutJson.Default.ListReplicaReport),
            });
        }
        else if (progress.Replicas.Count > 0)
        {
            writer.CompactRows(["replica", "state", "revision"], progress.Replicas.Select(replica => new[]
            {
                ResultWriter.Text(replica.Name), ResultWriter.Text(replica.State), $"{replica.Revision}",
            }));
        }
    }

    private static async Task ExplainAsync(RolloutProgress progress, RolloutStore store, CancellationToken cancellationToken)
    {
        if (progress.Replicas.Count == 0)
            ErrorOutput.Write($"No replica is registered under {ResultWriter.Text(store.Prefix)}.");
        else if (progress.Code == ExitCode.UnknownOutcome)
            ErrorOutput.Write("The rollout has not finished in time, and continues. See --wait.");
        if (progress.First(ReplicaReport.Unready) is { } unready)
            ErrorOutput.Write($"Replica {ResultWriter.Text(unready.Name)} has the current settings, but has not become ready.");
        if (progress is { Code: not ExitCode.Ok, Hold: { } hold })
            ErrorOutput.Write(ResultWriter.Text(hold));
        if (progress.State.Failure is not { } failure)
            return;
        ErrorOutput.Write(ResultWriter.Text($"{failure}"));
        var (good, undo) = (progress.State.Good, string.Join(" && ", failure.Undo.Select(revision => $"lutra undo {revision}")));
        if (progress.Ready > 0 && progress.Ready == progress.Replicas.Count)
            ErrorOutput.Hint("All remaining replicas serve with these settings.");
        else if (await store.IsCompactedAsync(good > 0 ? good : failure.Undo.LastOrDefault(1) - 1, cancellationToken))
            ErrorOutput.Hint("The last good settings are compacted. Store correct ones soon: a replica can start only from its file.");
        else if (CanUndo(store.Client) && undo.Length > 0)
            ErrorOutput.Hint($"Correct the settings, or run: {undo}");
        else
            ErrorOutput.Hint($"Correct the settings. The last good revision is {good}.");
        ErrorOutput.Hint($"To try the same settings again, delete the key {ResultWriter.Text(store.FailureKey)}.");
    }
}
