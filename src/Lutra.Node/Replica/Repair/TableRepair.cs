using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Repair;

/// <summary>
/// Replaces this node's tables by the state of another member. Log, term and vote stay, so nothing that the node promised is lost: the log
/// holds what follows the received state. Loop only.
/// </summary>
internal sealed class TableRepair(NodeContext context, PeerConnections peers, string damage, Action<Action> onLoop) : IDisposable
{
    private StateFetch? fetch;
    private TableInstallation? installation;

    public string Damage => damage;

    /// <summary>The tables were replaced; this is the configuration that belongs to them.</summary>
    public Configuration? Installed { get; private set; }

    /// <summary>What happens now, for users.</summary>
    public string Progress => installation is not null ? "Installing the data received from another member."
        : fetch?.Giver is { } giver ? $"Receiving a new copy from node {giver}.{Failure}"
        : "Waiting for a member that can send its data. If all others are permanently lost, run 'lutra recover'.";

    private string Failure =>
        fetch?.Failure is { } reason ? $" The last attempt failed: {reason}. If no member has intact data, run 'lutra recover'." : "";

    /// <summary>The replica is open and goes on: only fetches a state, and gives it to <paramref name="received"/>.</summary>
    /// <param name="atLeast">The tables contain the log up to here, and it may have been cut.</param>
    public void Fetch(LogIndex atLeast, Action<ReceivedState> received) =>
        fetch = new StateFetch(context, peers, new FolderNeeds(atLeast, AllCommitted: false, HasWholeLog: false), onLoop, received);

    /// <summary>The replica is closed: builds the tables anew, from a state that was received before if there is one.</summary>
    public void Replace(LogIdentity log, FolderNeeds needs, ReceivedState? received)
    {
        if (needs.HasWholeLog)
            Install(log, needs, new ReceivedState(LogPosition.Zero, Configuration.Empty, []));
        else if (received is not null && received.Position.Index >= needs.AtLeast)
            Install(log, needs, received);
        else
            fetch = new StateFetch(context, peers, needs, onLoop, state => Install(log, needs, state));
    }

    public void Tick(long nowMillis) => fetch?.Tick(nowMillis);

    /// <summary>False if the frame belongs to something else.</summary>
    public bool Receive(NodeId from, PeerFrame frame) => fetch?.Receive(from, frame) == true;

    /// <summary>Called when no stage runs any more.</summary>
    public void Dispose()
    {
        fetch?.Dispose();
        installation?.Dispose();
    }

    private void Install(LogIdentity log, FolderNeeds needs, ReceivedState state)
    {
        var replacement = new TableReplacement(context.Files, state.Files, state.Position);
        installation = new TableInstallation(
            replacement, () => ReplicatedLog.RaiseTerm(context.Files, log, state.Position.Term),
            failure => onLoop(() => InstallationEnded(log, needs, state, failure)));
        context.Scheduler.Ready(installation);
    }

    private void InstallationEnded(LogIdentity log, FolderNeeds needs, ReceivedState state, IOException? failure)
    {
        installation = null;
        if (failure is DamagedFileException)
            Replace(log, needs, null);
        else if (failure is not null)
            context.Failed(failure);
        else
        {
            CoveragePoints.TablesRepaired.Hit();
            Installed = state.Configuration;
        }
    }
}
