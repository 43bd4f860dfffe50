using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Context;

/// <summary>Everything that differs between a server and the simulator.</summary>
/// <param name="Files">The node's own folder.</param>
/// <param name="Network">Connects to other nodes.</param>
/// <param name="Scheduler">Runs the node's stages.</param>
/// <param name="Random">For election timeouts, jitter and ids.</param>
/// <param name="Failed">Called once, from any thread, when the node can no longer keep its promises and must be stopped.</param>
/// <param name="Tell">Writes a line to the node's log, from any thread.</param>
internal sealed record NodeContext(
    IFiles Files, INetwork Network, IScheduler Scheduler, NodeClock Clock, Random Random, Action<Exception> Failed, Action<NodeEvent> Tell)
{
    /// <summary>Why the node that had this folder before stopped: its tables are to be replaced first. Null: nothing is to be repaired.</summary>
    internal RepairException? Repair { get; init; }

    /// <summary>Closes what the loop has opened. It must not be disposed while a stage can run.</summary>
    internal Teardown Teardown { get; init; } = new();

    /// <summary>Null: the ages of revisions are not saved.</summary>
    internal HistoryFile? HistoryFile { get; init; }

    /// <summary>Null: the node has no continuous backup.</summary>
    internal BackupSettings? Backup { get; init; }

    /// <summary>Why nodes on other machines cannot connect to this one, or null.</summary>
    internal string? ListenWarning { get; init; }

    /// <inheritdoc cref="PeerOptions.Trust"/>
    internal Func<Tls.PeerTrust>? PeerTrust { get; init; }

    /// <summary>Whether only peers have what a connection needs to be accepted as a peer. Never waits for a file.</summary>
    internal Func<bool> VerifiesPeers { get; init; } = static () => true;

    /// <summary>Why the node must not create an empty cluster now, or null. Never blocks.</summary>
    internal Func<string?> ObjectionToCreating { get; init; } = static () => null;

    /// <summary>Aborts a stalled download of a snapshot, which keeps replaced tables on the disk. Never blocks.</summary>
    internal Action AbortStalledDownload { get; init; } = static () => { };

    internal void Log(NodeEventLevel level, string message) => Tell(new NodeEvent(level, message));

    /// <summary>Takes status reports and requests for them, on the loop. Null: they are ignored.</summary>
    internal Action<NodeId, ReportFrame>? ReportReceived { get; init; }
}
