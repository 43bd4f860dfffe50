using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node;

namespace Lutra.Standby;

/// <summary>What the parts of a follower share.</summary>
internal sealed record FollowContext(LutraNode Node, FollowSettings Settings, FollowStatus Status, Action<NodeEvent> Log)
{
    /// <summary>For waits on the node's own state.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <exception cref="LutraException">The node has stopped, or has no cluster.</exception>
    public KeyspaceStore Keyspace => Node.Host.Keyspace;

    /// <summary>Only once the cluster has begun to follow.</summary>
    public FollowState State => Keyspace.Following!;

    public long Revision => Keyspace.Revision.Value;

    /// <summary>Returns the state after the command. Commands enter the log in the order of the calls.</summary>
    public Task<FollowState> WriteAsync(FollowCommand command, CancellationToken stop) =>
        Node.Host.Following.ChangeAsync(command, Caller.Inside, stop).AsTask();

    /// <summary>Waits until the store has a revision of the source.</summary>
    public async Task ReachAsync(long revision, CancellationToken stop)
    {
        while (Revision < revision)
            await Task.Delay(PollInterval, stop);
    }

    public void Inform(string line) => Log(new NodeEvent(NodeEventLevel.Information, line));

    public void Warn(string line) => Log(new NodeEvent(NodeEventLevel.Warning, line));
}

/// <summary>The source's changes do not continue the store, so only a snapshot can.</summary>
internal sealed class CopyNeededException(string reason) : Exception(reason);
