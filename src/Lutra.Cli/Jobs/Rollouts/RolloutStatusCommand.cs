using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>Waits for a rollout. Only reports that answer its own request count, since an older one may predate the change.</summary>
internal sealed class RolloutStatusCommand : ClientCommand
{
    private const string Unconfirmed = "unconfirmed";

    private readonly Argument<string> prefix = new("prefix") { Description = "The prefix that the replicas have as --rollout" };
    private readonly DurationOption wait = new("--wait", "Give up after this time [default: 10m]");
    private readonly Option<int?> replicas = new("--replicas") { Description = "Also wait until at least this many are registered" };

    private RolloutStatusCommand()
        : base("status", "Waits until all replicas run with the current settings")
    {
        Add(prefix);
        Add(wait);
        Add(replicas);
    }

    public static Command CreateGroup() => new("rollout", "Follows a change of settings across replicas") { new RolloutStatusCommand() };

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var store = new RolloutStore(client, parsed.GetRequiredValue(prefix));
        var (limit, expected) = (wait.Bounded(parsed, secondsMin: 1, daysMax: 49) ?? TimeSpan.FromMinutes(10), parsed.GetValue(replicas));
        if (store.Prefix.Length == 0)
            throw JobCommand.Usage("Specify a prefix, as in: lutra rollout status rollouts/shop/");
        if (expected < 1)
            throw JobCommand.Usage("--replicas must be at least 1.");
        try
        {
            var progress = await WaitAsync(store, expected, limit, cancellationToken);
            Show(progress, writer);
            Explain(progress, store);
            return progress.Code;
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            throw store.ExplainDenial(denied);
        }
    }

    private static async Task<Progress> WaitAsync(RolloutStore store, int? expected, TimeSpan limit, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        long? request = null;
        var progress = await ReadAsync();
        for (var shown = ""; progress.Code == ExitCode.UnknownOutcome && Stopwatch.GetElapsedTime(began) < limit;)
        {
            string line;
            try
            {
                // Nothing is written under a mistyped prefix.
                if (progress.Replicas.Count > 0)
                    request ??= await store.RequestReportsAsync(cancellationToken);
                progress = await ReadAsync();
                line = $"{progress.Ready} of {Math.Max(progress.Replicas.Count, expected ?? 0)} replicas are ready.";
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

        async Task<Progress> ReadAsync()
        {
            var reports = (await store.ReadReplicasAsync(exceptKey: null, cancellationToken)).ConvertAll(
                report => report.Answers >= request || !report.IsSettled() ? report : report with { State = Unconfirmed });
            return new Progress(reports, await store.ReadAsync(cancellationToken), expected);
        }
    }

    private static void Show(Progress progress, ResultWriter writer)
    {
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["complete"] = progress.Code == ExitCode.Ok,
                ["good_revision"] = progress.State.Good,
                ["failure"] = JsonSerializer.SerializeToNode(progress.State.Failure, typeof(RolloutFailure), RolloutJson.Default),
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

    private static void Explain(Progress progress, RolloutStore store)
    {
        if (progress.Replicas.Count == 0)
            ErrorOutput.Write($"No replica is registered under {ResultWriter.Text(store.Prefix)}.");
        else if (progress.Code == ExitCode.UnknownOutcome)
            ErrorOutput.Write("The rollout has not finished in time, and continues. See --wait.");
        if (progress.First(ReplicaReport.Unready) is { } unready)
            ErrorOutput.Write($"Replica {ResultWriter.Text(unready.Name)} has the current settings, but has not become ready.");
        if (progress.State.Failure is not { } failure)
            return;
        ErrorOutput.Write(ResultWriter.Text($"{failure}"));
        ErrorOutput.Hint(CanUndo(store.Client) && failure.Undo.Length > 0
            ? $"Correct the settings, or run: {string.Join(" && ", failure.Undo.Select(revision => $"lutra undo {revision}"))}"
            : $"Correct the settings. The last good revision is {progress.State.Good}.");
        ErrorOutput.Hint($"To try the same settings again, delete the key {ResultWriter.Text(store.FailureKey)}.");
    }

    private sealed record Progress(List<ReplicaReport> Replicas, RolloutState State, int? Expected)
    {
        public int Ready => Replicas.Count(replica => replica.State == ReplicaReport.Ready);

        /// <summary><see cref="ExitCode.UnknownOutcome"/> while the rollout goes on.</summary>
        public ExitCode Code
        {
            get
            {
                if (Replicas.Count == 0)
                    return Expected is null ? ExitCode.NotFound : ExitCode.UnknownOutcome;

                // A failure counts once the running replicas have compared it with the current settings, and left it in place.
                var running = Replicas.FindAll(replica => replica.State != ReplicaReport.Starting);
                if (State.Failure is not null)
                    return running.Count > 0 && running.All(replica => replica.IsSettled()) ? ExitCode.Error : ExitCode.UnknownOutcome;
                if (First(ReplicaReport.Unready) is not null)
                    return ExitCode.Error;
                return Ready == Replicas.Count && Ready >= (Expected ?? 1) ? ExitCode.Ok : ExitCode.UnknownOutcome;
            }
        }

        public ReplicaReport? First(string state) => Replicas.Find(replica => replica.State == state);
    }
}
