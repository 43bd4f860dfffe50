using System.Globalization;
using Lutra.Keyspace.Commands;
using Lutra.Node.Model;
using Lutra.Node.Restore;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Workloads.Quota;
using Lutra.Storage.Files;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// A cluster of one node on its own machine, restored from a snapshot. It is checked as soon as it works, written to, and dropped.
/// </summary>
/// <param name="revisionJump">Null: the revision follows the clock.</param>
/// <param name="seenRevision">The highest revision of the earlier restores, of which this machine knows nothing.</param>
internal sealed class RestoredCluster(WorkloadContext context, int number, StateSummary taken, long? revisionJump, long seenRevision)
{
    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(20);

    private TimeSpan until;

    /// <summary>The highest revision that a client has seen.</summary>
    public long Revision { get; private set; }

    /// <param name="ended">Receives what was wrong; null: nothing.</param>
    public void Start(Action<string?> ended)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"restored{number}");
        var options = context.Cluster.Nodes[0].Options with
        {
            Label = name,
            LabelGiven = true,
            Address = $"{name}:2379",
            PeerAddress = null,
            Peers = [],
            Join = false,
            QuotaBytes = 0,
            Backup = null,
        };
        var node = new SimulatedNode(context.Scheduler, context.Cluster.Network, options);
        Restore(node, name);
        node.Start();
        until = context.Scheduler.Now + timeout;
        Check(node, wrong =>
        {
            node.Kill();
            ended(wrong);
        });
    }

    private void Restore(SimulatedNode node, string name)
    {
        var process = context.Scheduler.StartProcess($"restore of {name}");
        var source = new SimulatedDisk(context.Scheduler, $"snapshot of {name}");
        source.Plant("a.snapshot", taken.Snapshot);
        SnapshotRestore.Run(Open, node.Disk.Mount(process), Label.Parse(name), "1", revisionJump, context.Scheduler.RandomFor($"restore of {name}"), _ => { });
        process.Kill();
        node.Disk.Kill();

        IFile Open() => source.Mount(process).Open("a.snapshot", writable: false);
    }

    private void Check(SimulatedNode node, Action<string?> ended) => context.Scheduler.After(checkInterval, () =>
    {
        if (node.Failure is { } failure)
            ended($"it stopped: {failure.Message}");
        else if (node.Loop?.Replica is { Raft: { Role: RoleName.Leader, CommittedInTerm: true } } replica)
        {
            using (var view = replica.Keyspace.Pin())
            {
                Revision = view.Revision.Value;
                var reuse = revisionJump is null && Revision <= Math.Max(seenRevision, taken.Revision)
                    ? $"it begins at revision {Revision}, although clients have seen {Math.Max(seenRevision, taken.Revision)}"
                    : null;
                if ((reuse ?? taken.DifferenceTo(StateSummary.Of(view), revisionJump ?? Revision - taken.Revision)) is { } difference)
                {
                    ended(difference);
                    return;
                }
            }

            Write(node, ended);
        }
        else if (context.Scheduler.Now < until)
            Check(node, ended);
        else
            ended($"it has no leader after {timeout}");
    });

    private void Write(SimulatedNode node, Action<string?> ended)
    {
        var put = new PutOperation("written by the new cluster"u8.ToArray(), "1"u8.ToArray());
        node.Requests.Write(new WriteCommand(put), idempotencyKey: null, response => context.Scheduler.After(TimeSpan.Zero, () =>
        {
            var first = Revision;
            Revision = response.Result?.Revision.Value ?? first;
            ended(
                response.Result is not null && Revision <= first ? $"its first write has revision {Revision}" :
                response.IsDone == taken.Alarms.All.IsEmpty && (response.IsDone || AlarmHistory.IsOfAlarm(response)) ? null :
                response.IsDone ? "it accepts a write despite a restored alarm" : $"it refuses a write: {response.Message}");
        }));
    }
}
