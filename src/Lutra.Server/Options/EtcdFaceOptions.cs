using Lutra.Node.Model.Options;

namespace Lutra.Server.Etcd;

/// <summary>Limits and intervals of etcd's API.</summary>
public sealed record EtcdFaceOptions
{
    // etcd allows as much for the framing around the largest request.
    private const int OverheadBytes = 512 * 1024;

    /// <summary>The size limit of received messages, and the size at which watch responses are fragmented on request, as in etcd.</summary>
    public int MessageSizeBytesMax => RequestSizeBytesMax + OverheadBytes;

    /// <summary>The size limit of write requests: by default, and at most, <see cref="LutraNodeOptions.RequestSizeBytesMax"/>.</summary>
    public int RequestSizeBytesMax { get => GivenRequestSize ?? LutraLimits.RequestSizeBytesMax; init => GivenRequestSize = value; }

    /// <summary>By default, and at most, <see cref="LutraNodeOptions.TransactionOperationsMax"/>.</summary>
    public int TransactionOperationsMax { get => GivenOperations ?? LutraLimits.TransactionOperationsMax; init => GivenOperations = value; }

    /// <summary>How often an idle watch gets a progress notification, if it asked for them.</summary>
    public TimeSpan WatchProgressInterval { get; init; } = OptionTable.WatchProgressInterval.Default;

    /// <summary>How long a connection may be silent before the server checks whether the client is still there.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = OptionTable.GrpcKeepaliveInterval.Default;

    /// <summary>How long the client may take to answer that check.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = OptionTable.GrpcKeepaliveTimeout.Default;

    /// <summary>How many members may wait for a promotion at a time.</summary>
    internal int LearnersMax { get; init; } = 1;

    /// <summary>The clock for deadlines and progress notifications.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    private int? GivenRequestSize { get; init; }

    private int? GivenOperations { get; init; }

    /// <summary>Takes the limits that were not set from the node.</summary>
    internal EtcdFaceOptions For(LutraNodeOptions node) => this with
    {
        RequestSizeBytesMax = GivenRequestSize ?? node.RequestSizeBytesMax,
        TransactionOperationsMax = GivenOperations ?? node.TransactionOperationsMax,
    };
}
