using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Views;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// Writes numbered marks and notes the hash of a node's state now and then. Restores by index, revision and time must give exactly these.
/// </summary>
internal sealed class PointInTimeClient(
    WorkloadContext context, SimulatedDestination destination, BackupFaults faults, Action<string> violated)
    : SequentialClient(context, "point-in-time client")
{
    // A larger store would make the run slow.
    private const long DiskBytesMax = 8 * 1024 * 1024;

    private static readonly byte[] key = "point-in-time/mark"u8.ToArray();
    private static readonly string[] expectedFailures = [" failed: ", "this node has no key", "has stalled"];
    private static readonly TimeSpan rounding = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<Mark> marks = [];
    private readonly List<(long Index, UInt128 Hash)> states = [];
    private readonly Dictionary<string, BackupKey> keys = [];
    private long written;

    // The clock fault is the only one that changes the rates too.
    private bool AreClocksRight => Context.ClockRateMax == 1;

    // A loss is noticed by the next survey or verification.
    private TimeSpan CompleteWithin => TimeSpan.FromSeconds(faults.HasDestroyedObjects ? 100 : 40);

    /// <summary>Waits until the backup has all that the first node has applied, and verifies it.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) =>
        ThroughEach([nodes[0]], (node, then) =>
            AwaitComplete((long)(node.Loop?.Replica?.Keyspace.Applied.Index.Value ?? 0), Now + CompleteWithin, then));

    public void CheckClaims()
    {
        foreach (var node in Context.Cluster.Nodes)
            CheckClaimsOf(node);
    }

    protected override void SendNext(SimulatedNode node)
    {
        var (number, sent) = (++written, Context.Scheduler.Time.GetUtcNow());
        Write(node, new WriteCommand(new PutOperation(key, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)))), response =>
        {
            if (response.Result is { } done && node.Loop?.Replica is { } replica)
            {
                marks.Add(new Mark(number, done.Revision.Value, sent, Context.Scheduler.Time.GetUtcNow(), node));
                destination.AppliedMax = Math.Max(destination.AppliedMax, replica.Keyspace.Applied.Index.Value);
            }

            Context.Scheduler.After(TimeSpan.Zero, () => Inspect(node));
            ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(400)));
        });
    }

    private static bool HasWrongValues(KeyspaceView view) => view.Range(new RangeOperation(KeyRange.Prefix(WrongValueFault.Prefix.ToArray()), Limit: 1)).KeyValues.Length > 0;

    private static long NumberIn(KeyspaceView view) =>
        view.Range(new RangeOperation(KeyRange.Single(key))).KeyValues is [var found] ? long.Parse(found.Value.Span, CultureInfo.InvariantCulture) : 0;

    private static string? DifferenceTo(Mark mark, KeyspaceView view) =>
        (view.Revision.Value, NumberIn(view)) == (mark.Revision, mark.Number)
            ? null
            : $"has mark {NumberIn(view)} at revision {view.Revision}, not {mark.Number}";

    private Archive ReaderWith(BackupKey? backupKey) => new(destination.Copy(), backupKey, new Random(0), default);

    private void Inspect(SimulatedNode node)
    {
        if (node.Backup?.Key is { } nodeKey)
            keys[nodeKey.Id] = nodeKey;
        if (node.Backup?.Running?.Status.Failure is { } failure and not SimulatedDestination.Fault && !faults.Explains(failure)
            && !expectedFailures.Any(expected => failure.Contains(expected, StringComparison.Ordinal)))
            violated($"the backup of node {node.Label} fails without a fault at {Now}: {failure}");
        if (node.Loop?.Replica is not { } replica || node.Disk.UsedBytes > DiskBytesMax)
            return;
        if (Random.Next(20) == 0)
            RestoreRandomPoint();
        if (Random.Next(8) > 0)
            return;
        try
        {
            using var view = replica.Keyspace.Pin();
            if (!HasWrongValues(view))
                states.Add(((long)view.Applied.Index.Value, view.HashOfState()));
        }
        catch (IOException)
        {
            // A damaged disk: the node says so to readers.
        }
    }

    private void RestoreRandomPoint()
    {
        if (marks.Count == 0 || destination.Reader.Timelines() is not { Count: > 0 } timelines)
            return;
        var name = Random.OneOf(timelines);
        var timeline = ReaderWith(keys.GetValueOrDefault(name.KeyId ?? ""))[name];
        var mark = marks[Random.Next(marks.Count)];
        switch (Random.Next(3))
        {
            case 0 when states.Count > 0:
                var (index, hash) = states[Random.Next(states.Count)];
                Restore(timeline, new RestoreRequest { Index = index }, view =>
                    view.HashOfState() == hash ? null : "has another hash than a node had at that index");
                break;
            case 1 when AreClocksRight:
                // Marks with an unknown outcome may be applied at any time, so only revisions are compared.
                var time = mark.Acknowledged.AddMilliseconds(Random.Next(1, 300));
                var (due, later) = (marks.Last(each => each.Acknowledged <= time), marks.Find(each => each.Sent > time.AddMilliseconds(1)));
                Restore(timeline, new RestoreRequest { Time = time }, view =>
                    view.Revision.Value < due.Revision ? $"lacks revision {due.Revision}, which was acknowledged before"
                    : view.Revision.Value >= later?.Revision ? $"has revision {later.Revision}, which was requested later" : null);
                break;
            default:
                Restore(timeline, new RestoreRequest { Revision = mark.Revision }, view => DifferenceTo(mark, view));
                break;
        }
    }

    /// <summary>Restores a write that the status of a writer calls restorable, once that node can know of the latest loss.</summary>
    private void CheckClaimsOf(SimulatedNode node)
    {
        if (!AreClocksRight || !node.IsUp || node.Disk.UsedBytes > DiskBytesMax
            || node.Backup?.Running?.Status is not { IsRestorable: true, Failure: null, Oldest: { } oldest } status
            || !destination.SurveyedBy.Contains(node.Label))
            return;

        // The age refers to what this node had applied. Another writer, perhaps with half the retention, may have deleted old points.
        var now = Context.Scheduler.Time.GetUtcNow();
        var newest = marks.FindLast(mark => mark.Through == node && mark.Acknowledged < now - status.Age - rounding);
        var claimed = marks.FindAll(mark => mark.Revision <= newest?.Revision
            && mark.Sent > oldest + rounding && mark.Sent > now - (status.Retention / 2)
            && status.Gaps.All(gap => mark.Acknowledged < gap.From || mark.Sent > gap.To + rounding));
        if (claimed.Count == 0)
            return;
        var (chosen, name) = (Random.Next(2) == 0 ? claimed[^1] : Random.OneOf(claimed), TimelineName.Of($"lutra-{status.Timeline}/")!);
        var request = new RestoreRequest { Revision = chosen.Revision };
        var timeline = ReaderWith(node.Backup.Key)[name];
        if (Restore(timeline, request, view => DifferenceTo(chosen, view)) is { } refusal && !IsJustBeforeGap(timeline, chosen))
            violated($"P2: node {node.Label} calls {request} restorable at {Now}, but: {refusal}");
    }

    /// <summary>The listed revision before a gap is a lower bound. The last point there must then contain the write.</summary>
    private bool IsJustBeforeGap(Timeline timeline, Mark mark) =>
        new Survey(timeline).Intervals.SkipLast(1).LastOrDefault(each => each.End.Revision < mark.Revision) is { End: var end }
        && Restore(timeline, new RestoreRequest { Index = end.Index }, view =>
            view.Revision.Value < mark.Revision ? $"lacks revision {mark.Revision}, which the status calls restorable" : null) is null;

    /// <param name="check">Returns what is wrong with the state, or null.</param>
    /// <returns>Why the backup does not list the point; null if it does.</returns>
    private string? Restore(Timeline timeline, RestoreRequest request, Func<KeyspaceView, string?> check)
    {
        RestorePlan plan;
        try
        {
            plan = RestorePlanner.Plan(timeline.Archive, request with { Timeline = timeline.Name.ToString() });
        }
        catch (BackupException refusal)
        {
            return refusal.Message;
        }

        try
        {
            using var replay = Replay.Run(plan, SimulatedDestination.Scratch());
            using var view = replay.Keyspace.Pin();
            if (check(view) is { } wrong)
                violated($"P2: the restore of {request} at {Now} {wrong}");
        }
        catch (BackupException failure)
        {
            if (!faults.Explains(failure.Message))
                violated($"P2: {request} is listed as restorable at {Now}, but: {failure.Message}");
        }

        return null;
    }

    private void AwaitComplete(long index, TimeSpan until, Action then)
    {
        var archive = ReaderWith(destination.KeyOf(faults.Settings));
        var names = archive.Timelines();
        if (names.FirstOrDefault(name => name.Branch > 1) is { } branch)
            violated($"P2: the backup has the timeline {branch}, although the cluster never lost an entry");

        var survey = names.Where(name => name.KeyId == archive.KeyId).Select(name => new Survey(archive[name])).FirstOrDefault();
        var lack = survey is not { IsEndRestorable: true } || survey.End?.Index < index ? "it ends earlier" : Verify(survey);
        if (lack is null)
            then();
        else if (Now >= until)
            violated($"liveness: {CompleteWithin} after the faults the backup is not restorable up to index {index}: {lack}");
        else
            Context.Scheduler.After(checkInterval, () => AwaitComplete(index, until, then));
    }

    /// <returns>The damage that the cluster has yet to repair; null: none.</returns>
    private string? Verify(Survey survey)
    {
        if (!faults.HasDestroyedObjects && survey.Damage is [var missing, ..])
            return missing.Message;
        if (survey.SizeBytes > SimulatedBackup.VerifiedBytesMax)
            return null;
        try
        {
            using var newest = Replay.Run(RestorePlanner.PlanNewest(survey), SimulatedDestination.Scratch());
            using var view = newest.Keyspace.Pin();

            // A base copy of a leader with a wrong value fails the verification, as it should.
            if (HasWrongValues(view))
                return null;
        }
        catch (BackupException failure) when (faults.Explains(failure.Message))
        {
            return failure.Message;
        }

        RestoreRandomPoint();
        var result = Verification.Run(survey, SimulatedDestination.Scratch(), Random);
        var lost = survey.Damage.Select(damage => damage.Message).Append(faults.HasDestroyedObjects ? result.Shortfall : null);
        if (result.Problems.FirstOrDefault(each => !lost.Contains(each) && !faults.Explains(each)) is { } problem)
            violated($"P2: the backup fails its verification at {Now}: {problem}");
        return null;
    }

    private sealed record Mark(long Number, long Revision, DateTimeOffset Sent, DateTimeOffset Acknowledged, SimulatedNode Through);
}
