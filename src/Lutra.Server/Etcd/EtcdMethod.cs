using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd;

/// <summary>A method of a service, independent of its transport.</summary>
/// <param name="Path"><c>/package.Service/Method</c>.</param>
internal abstract record EtcdMethod(string Path)
{
    /// <summary>Required, so that no method can be added without deciding who may call it.</summary>
    public required RequiredAccess Access { get; init; }

    /// <summary>Whether it changes the store. Without a leader, etcd fails writes and reads with different errors.</summary>
    public bool Writes { get; init; }

    /// <summary>Whether learners answer it; the handler may still refuse some requests.</summary>
    public bool AllowedOnLearner { get; init; }

    public bool RequiresCluster { get; init; } = true;

    /// <summary>
    /// Whether the answer only describes this node: then a restarted node gives it before it has caught up with its cluster.
    /// </summary>
    public bool IsNodeStatus { get; init; }

    /// <summary>Whether it may wait or run indefinitely.</summary>
    public bool IsLongRunning { get; init; }

    /// <summary>Whether it streams responses until the client ends it. <see cref="Calls.LeaderTimeout"/> applies to these.</summary>
    public bool IsOpenEnded { get; init; }

    /// <summary>
    /// Whether it only passes the request to the node and waits. It then begins on the thread that reads the connection, which costs less than
    /// waking another.
    /// </summary>
    public bool BeginsAtOnce { get; init; }

    /// <summary>Whether its handler calls <see cref="EtcdCall.Count"/>, with a key or for each request of a stream.</summary>
    public bool HasKey { get; init; }

    /// <summary>Whether it never waits longer than the request timeout for other nodes.</summary>
    public bool IsShort => !IsLongRunning && this is not StreamingMethod;
}

/// <summary>Takes one message and writes one or more.</summary>
internal sealed record SingleRequestMethod(string Path, Func<EtcdCall, ReadOnlyMemory<byte>, ValueTask> Handle) : EtcdMethod(Path);

/// <summary>Reads and writes messages independently.</summary>
internal sealed record StreamingMethod(string Path, Func<EtcdCall, MessageReader, Task> Handle) : EtcdMethod(Path);
