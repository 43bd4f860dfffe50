using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Log;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// State transfers in both directions. Installing a state needs the files and the core's offer, which may arrive in either order. Loop
/// only.
/// </summary>
internal sealed class Transfers : IDisposable
{
    private readonly NodeContext context;
    private readonly RaftNode raft;
    private readonly ReplicatedLog log;
    private readonly Action<StateToInstall> install;
    private readonly ConfigurationHistory configurations;
    private readonly TransferSender sender;
    private readonly TransferReceiver receiver;
    private SnapshotOffer? offered;
    private IncomingTransfer? received;
    private StateToInstall? installing;

    /// <param name="install">Passes a received state to the state machine.</param>
    public Transfers(ReplicaContext replica, RaftNode raft, ReplicaStorage storage, Action<StateToInstall> install)
    {
        (context, this.raft, log, this.install) = (replica.Node, raft, storage.Log, install);
        var peers = replica.Peers;
        configurations = new ConfigurationHistory(storage.Recovered.Applied.Index, storage.Recovered.Configuration);
        var events = new TransferEvents(
            context.Scheduler.Ready,
            (to, frame) => peers.Send(to, frame),
            (to, frame) => replica.OnLoop(() => peers.Send(to, frame)),
            transfer => replica.OnLoop(() => Complete(transfer)));
        sender = new TransferSender(
            storage.Tables, raft, peers, configurations, context.Random, replica.Options.Tuning, events,
            aborted: (to, ended) => replica.OnLoop(() =>
            {
                peers.Send(to, ended);
                sender!.Receive(to, ended, context.Clock.NowMillis);
            }));
        receiver = new TransferReceiver(context.Files, events);
    }

    public bool IsInstalling => installing is not null;

    /// <inheritdoc cref="TransferSender.To"/>
    public OutgoingTransfer? To(NodeId follower) => sender.To(follower);

    /// <summary>The progress of the state that is being sent to a follower, or null.</summary>
    public TransferReport? ReportOf(NodeId follower) => To(follower) is { Window: var window } transfer
        ? new(window.AcknowledgedBytes, window.TotalBytes, TimeSpan.FromMilliseconds(context.Clock.NowMillis - sender.ProgressMillisOf(transfer)), sender.AttemptsOf(follower))
        : null;

    public void Start(NodeId follower)
    {
        if (sender.Backoff.Delays(follower, context.Clock.NowMillis))
            return;
        if (sender.To(follower) is null)
            context.Log(NodeEventLevel.Information, $"Node {follower} is too far behind to catch up from the log; sending a snapshot.");
        sender.Start(follower, log.Start, context.Clock.NowMillis);
    }

    /// <summary>Repeats the offer at once, because the peer may have restarted.</summary>
    public void HelloReceived(NodeId peer)
    {
        if (sender.IsNeededBy(peer))
            Start(peer);
    }

    public void Lost(NodeId peer) => sender.Lost(peer);

    public void Receive(NodeId from, PeerFrame frame)
    {
        var nowMillis = context.Clock.NowMillis;
        switch (frame)
        {
            case TransferBeginFrame begin when installing is null && begin.Position.Index > raft.Commit:
                receiver.Receive(from, begin, nowMillis);
                break;
            case TransferChunkFrame chunk:
                receiver.Receive(from, chunk, nowMillis);
                break;
            case TransferWantedFrame wanted:
                sender.Receive(from, wanted, nowMillis);
                break;
            case StateWantedFrame wanted:
                sender.Give(from, wanted, nowMillis);
                break;
            case TransferEndedFrame ended:
                sender.Receive(from, ended, nowMillis);
                // The files of a state being installed are complete and must stay.
                if (installing is null)
                    receiver.Receive(from, ended);
                break;
        }
    }

    /// <summary>The core needs the state that the leader offers.</summary>
    public void Expect(SnapshotOffer offer)
    {
        offered = offer;
        InstallIfBoth();
    }

    public void Tick(long nowMillis)
    {
        sender.Tick(log.Start, nowMillis);
        receiver.Tick(nowMillis);
        if (installing is null && receiver.ForgetUpTo(raft.Commit))
        {
            CoveragePoints.TransferNotNeededAnyMore.Hit();
            received = null;
        }
    }

    /// <summary>Thread-safe.</summary>
    public void ConfigurationApplied(LogIndex index, Configuration configuration) => configurations.Add(index, configuration);

    public void Flushed(LogPosition durable) => configurations.Forget(durable.Index);

    /// <summary>The tables were replaced; the log and the core follow.</summary>
    public void Installed(StateToInstall state)
    {
        configurations.Restart(state.Position.Index, state.Configuration);
        if (LogRecovery.Holds(log, state.Position))
            log.Cut(state.Position);
        else
        {
            CoveragePoints.InstalledStateResetsLog.Hit();
            log.Reset(state.Position);
        }

        raft.SnapshotInstalled(state.Position, state.Configuration);
        context.Log(NodeEventLevel.Information, $"Installed a snapshot from the leader, up to log entry {state.Position.Index}.");
        installing = null;
        if (received is not null)
            receiver.Forget(received);
        (offered, received) = (null, null);
    }

    public void Dispose()
    {
        sender.Dispose();
        receiver.Dispose();
    }

    private void Complete(IncomingTransfer transfer)
    {
        received = transfer;
        InstallIfBoth();
    }

    private void InstallIfBoth()
    {
        // A new transfer or an abort has deleted the files.
        if (installing is null && received is not null && !receiver.Holds(received))
            received = null;
        if (installing is not null || received is null || offered is null || received.Position != offered.Position)
            return;
        if (received.Position.Index <= raft.Commit)
            return;
        installing = new StateToInstall(received.Position, offered.Configuration, received.Paths);
        install(installing);
    }
}
