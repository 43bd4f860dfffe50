using Lutra.Cli.Output;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>What the reports and the shared keys say about a rollout.</summary>
internal sealed record RolloutProgress(List<ReplicaReport> Replicas, RolloutState State, int? Expected)
{
    /// <summary>With <c>--steady</c>, a replica that has yet to serve for its <c>--min-serving</c>.</summary>
    public ReplicaReport? Unsteady { get; init; }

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
            {
                // If it halts none of them, one that is starting may still end it.
                var mayEnd = Ready == running.Count && running.Count < Replicas.Count;
                return !mayEnd && running.All(replica => replica.IsSettled()) ? ExitCode.Error : ExitCode.UnknownOutcome;
            }

            if (First(ReplicaReport.Unready) is not null)
                return ExitCode.Error;
            return Ready == Replicas.Count && Ready >= (Expected ?? 1) && Unsteady is null ? ExitCode.Ok : ExitCode.UnknownOutcome;
        }
    }

    /// <summary>Names a failing replica for which those that serve must wait, with advice. Null if there is none.</summary>
    public string? Hold
    {
        get
        {
            const string Advice = "No replica that serves is restarted until it serves. See its log, and repair and restart it, or stop it";
            if (State.Down is { } down)
            {
                return $"Replica {down.Replica} is down. {down.Reason} {Advice}: "
                    + $"its hold expires {RolloutStore.DownTime.TotalSeconds} seconds after its last exit.";
            }

            var failing = Replicas.Find(replica => replica.IsSettled() && !replica.Serving);
            return failing is null ? null : $"Replica {failing.Name} does not pass its check. {Advice}.";
        }
    }

    /// <summary>What the rollout waits for, or null if it is not one replica.</summary>
    public string? WaitingFor => Code == ExitCode.Ok ? null : Hold ?? (Replicas.Find(IsAwaited) ?? Unsteady) switch
    {
        null => null,
        { Serving: true } replica => $"Waiting until replica {replica.Name} has served for --min-serving.",
        var replica => $"Waiting for replica {replica.Name} to become ready.",
    };

    public ReplicaReport? First(string state) => Replicas.Find(replica => replica.State == state);

    private bool IsAwaited(ReplicaReport replica) =>
        !replica.Serving || (replica.Steady == false && First(ReplicaReport.Waiting) is not null);
}
