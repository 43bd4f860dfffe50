using System.Globalization;
using System.Text;
using Lutra.Keyspace;
using Lutra.Keyspace.Commands;
using Lutra.Node.Backup;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// Writes numbered marks and notes the hash of a node's state now and then. Restores by index, revision and time must give exactly these.
/// </summary>
internal sealed class PointInTimeClient(WorkloadContext context, SimulatedDestination destination, Action<string> violated) : SequentialClient(context, "point-in-time client")
{
    // A larger store would make the run slow.
    private const long DiskBytesMax = 8 * 1024 * 1024;

    private static readonly byte[] key = "point-in-time/mark"u8.ToArray();
    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan completeWithin = TimeSpan.FromSeconds(40);

    private readonly List<Mark> marks = [];
    private readonly List<(long Index, UInt128 Hash)> states = [];
    private long written;

    // The clock fault is the only one that changes the rates too.
    private bool AreClocksRight => Context.ClockRateMax == 1;

    /// <summary>Waits until the backup has all that the first node has applied, and verifies it.</summary>
    public void ReadBack(IReadOnlyList<SimulatedNode> nodes) =>
        ThroughEach([nodes[0]], (node, then) => AwaitComplete((long)(node.Loop?.Replica?.Keyspace.Applied.Index.Value ?? 0), Now + completeWithin, then));

    protected override void SendNext(SimulatedNode node)
    {
        var (number, sent) = (++written, Context.Scheduler.Time.GetUtcNow());
        Write(node, new WriteCommand(new PutOperation(key, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)))), response =>
        {
            if (response.Result is { } done && node.Loop?.Replica is { } replica)
            {
                marks.Add(new Mark(number, done.Revision.Value, sent, Context.Scheduler.Time.GetUtcNow()));
                destination.AppliedMax = Math.Max(destination.AppliedMax, replica.Keyspace.Applied.Index.Value);
            }

            Context.Scheduler.After(TimeSpan.Zero, () => Inspect(node));
            ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(400)));
        });
    }

    private static bool HasWrongValues(KeyspaceView view) => view.Range(new RangeOperation(KeyRange.Prefix(WrongValueFault.Prefix.ToArray()), Limit: 1)).KeyValues.Length > 0;

    private static long NumberIn(KeyspaceView view) =>
        view.Range(new RangeOperation(KeyRange.Single(key))).KeyValues is [var found] ? long.Parse(found.Value.Span, CultureInfo.InvariantCulture) : 0;

    private void Inspect(SimulatedNode node)
    {
        if (node.Backup?.Running?.Status.Failure is { } failure and not SimulatedDestination.Fault && !failure.Contains(" failed: ", StringComparison.Ordinal))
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
        if (marks.Count == 0)
            return;
        var mark = marks[Random.Next(marks.Count)];
        switch (Random.Next(3))
        {
            case 0 when states.Count > 0:
                var (index, hash) = states[Random.Next(states.Count)];
                Restore(new RestoreRequest { Index = index }, view => view.HashOfState() == hash ? null : "has another hash than a node had at that index");
                break;
            case 1 when AreClocksRight:
                // Marks with an unknown outcome may be applied at any time, so only revisions are compared.
                var time = mark.Acknowledged.AddMilliseconds(Random.Next(1, 300));
                var (due, later) = (marks.Last(each => each.Acknowledged <= time), marks.Find(each => each.Sent > time.AddMilliseconds(1)));
                Restore(new RestoreRequest { Time = time }, view => view.Revision.Value < due.Revision ? $"lacks revision {due.Revision}, which was acknowledged before"
                    : view.Revision.Value >= later?.Revision ? $"has revision {later.Revision}, which was requested later" : null);
                break;
            default:
                Restore(new RestoreRequest { Revision = mark.Revision }, view =>
                    (view.Revision.Value, NumberIn(view)) == (mark.Revision, mark.Number) ? null : $"has mark {NumberIn(view)} at revision {view.Revision}, not {mark.Number}");
                break;
        }
    }

    /// <param name="check">Returns what is wrong with the state, or null.</param>
    private void Restore(RestoreRequest request, Func<KeyspaceView, string?> check)
    {
        RestorePlan plan;
        try
        {
            plan = RestorePlanner.Plan(destination.Reader, request);
        }
        catch (BackupException)
        {
            // It has not been uploaded yet, has expired, or is in a gap.
            return;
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
            violated($"P2: {request} is listed as restorable at {Now}, but: {failure.Message}");
        }
    }

    private void AwaitComplete(long index, TimeSpan until, Action then)
    {
        var archive = destination.Reader;
        Survey[] surveys = [.. archive.Timelines().Select(name => new Survey(archive[name]))];
        if (surveys.FirstOrDefault(survey => survey.Timeline.Name.Branch > 1) is { } branch)
            violated($"P2: the backup has the timeline {branch.Timeline.Name}, although the cluster never lost an entry");
        if (surveys is [{ IsEndRestorable: true, Damage: [] } only] && only.End?.Index >= index)
            Verify(only);
        else if (Now >= until)
            violated($"liveness: {completeWithin} after the faults the backup is not restorable up to index {index}: {string.Join(' ', surveys.SelectMany(survey => survey.Damage).Select(damage => damage.Message))}");
        else
        {
            Context.Scheduler.After(checkInterval, () => AwaitComplete(index, until, then));
            return;
        }

        then();
    }

    private void Verify(Survey survey)
    {
        if (survey.SizeBytes > DiskBytesMax)
            return;
        RestoreRandomPoint();
        using (var newest = Replay.Run(RestorePlanner.PlanNewest(survey), SimulatedDestination.Scratch()))
        using (var view = newest.Keyspace.Pin())
        {
            // A base copy of a leader with a wrong value fails the verification, as it should.
            if (HasWrongValues(view))
                return;
        }

        if (Verification.Run(survey, SimulatedDestination.Scratch(), Random).Problems is [var problem, ..])
            violated($"P2: the backup fails its verification at {Now}: {problem}");
    }

    private sealed record Mark(long Number, long Revision, DateTimeOffset Sent, DateTimeOffset Acknowledged);
}
