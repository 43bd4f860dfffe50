using System.Text.Json.Serialization;

namespace Lutra.Settings.Rollouts;

/// <param name="Revision">The revision at which the program's settings were read.</param>
/// <param name="Answers">The revision of the newest request for reports that the replica knew when it last read the settings.</param>
/// <param name="Serving">Whether the program is ready, with whichever settings it has.</param>
/// <param name="Steady">Whether it has been ready for <c>--min-serving</c>. An application, which is never restarted, always has.</param>
internal sealed record ReplicaReport(string Name, string State, long Revision, long Answers, bool Serving = false, bool? Steady = null)
{
    public const string Starting = "starting";
    public const string Ready = "ready";
    public const string Unready = "unready";
    public const string Waiting = "waiting";
    public const string Restarting = "restarting";
    public const string Halted = "halted";

    /// <summary>Whether the replica has nothing to do until the next change.</summary>
    public bool IsSettled() => State is Ready or Unready or Halted;

    /// <summary>Whether the replica serves nothing, although it is past its first start.</summary>
    public bool IsOutOfService() => !Serving && State != Starting;
}

/// <param name="Revision">A revision that has the settings which failed.</param>
/// <param name="Undo">The revisions that led to those settings, the newest first. Empty if they are unknown.</param>
internal sealed record RolloutFailure(string Replica, string Reason, long Revision, long[] Undo)
{
    public override string ToString() => $"Revision {Undo.FirstOrDefault(Revision)} failed on replica {Replica}. {Reason}";
}

/// <summary>A replica that ended before it had served for a while. The replicas that serve wait for it or for a replacement.</summary>
internal sealed record DownReplica(string Replica, string Reason);

/// <summary>A turn that has begun and has no verdict.</summary>
/// <param name="Id">The replica's <see cref="Registration.Id"/>.</param>
/// <param name="Revision">A revision that has the settings which it tried.</param>
internal sealed record Attempt(string Id, string Replica, long Revision);

/// <summary>The shared keys of a rollout at one revision.</summary>
/// <param name="Good">The last good revision, or 0.</param>
/// <param name="Request">The revision of the newest request for reports, or 0.</param>
/// <param name="IsUnchanged">Conditions that hold until the last good revision or the failure is written.</param>
internal sealed record RolloutState(
    long Revision, long Good, RolloutFailure? Failure, DownReplica? Down, Attempt[] Attempts, long Request, Compare[] IsUnchanged);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(List<ReplicaReport>))]
[JsonSerializable(typeof(Attempt[]))]
[JsonSerializable(typeof(DownReplica))]
[JsonSerializable(typeof(RolloutFailure))]
internal sealed partial class RolloutJson : JsonSerializerContext;
