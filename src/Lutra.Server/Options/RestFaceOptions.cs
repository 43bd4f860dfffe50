using Lutra.Node.Model.Options;
using Lutra.Server.Rest.Health;
using Lutra.Settings.Review;
using Lutra.Tls;

namespace Lutra.Server.Rest;

/// <summary>Limits and connections of the REST API.</summary>
public sealed record RestFaceOptions
{
    /// <summary>
    /// The maximum total size of the values in one request. Every node that handles the request holds them in memory, and a large value
    /// delays the requests behind it. By default, and at most, <see cref="LutraNodeOptions.RequestSizeBytesMax"/>.
    /// </summary>
    public int RequestSizeBytesMax { get => GivenRequestSize ?? LutraLimits.RequestSizeBytesMax; init => GivenRequestSize = value; }

    /// <summary>The option that sets <see cref="RequestSizeBytesMax"/>, for error messages; null if it is fixed.</summary>
    public string? RequestSizeOption { get; init; }

    /// <summary>The number of keys in a page without a limit in the request.</summary>
    public int PageKeysDefault { get; init; } = 1000;

    /// <summary>A health check that takes longer has failed. The default is etcd's.</summary>
    public TimeSpan HealthTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Additional checks for <c>/readyz</c>.</summary>
    public IReadOnlyList<ReadinessCheck> ReadinessChecks { get; init; } = [];

    /// <summary>
    /// Takes over the connection of a peer that has requested <c>GET /raft/stream</c>, given the stream, the remote address (for messages)
    /// and the result of checking its certificate. The connection is closed when the task ends. Null: peers do not connect here.
    /// </summary>
    internal Func<Stream, string, PeerProof, Task>? PeerDoor { get; init; }

    /// <summary>The clock for timeouts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Checks YAML in a review. The program supplies it, so that the libraries do not depend on a YAML parser.</summary>
    internal FaultFinder? FindYamlFault { get; init; }

    internal int TransactionOperationsMax { get; private init; } = LutraLimits.TransactionOperationsMax;

    internal string TransactionOperationsOption { get; private init; } = nameof(LutraNodeOptions.TransactionOperationsMax);

    private int? GivenRequestSize { get; init; }

    /// <summary>Takes the limits that were not set from the node.</summary>
    internal RestFaceOptions For(LutraNodeOptions node) => this with
    {
        RequestSizeBytesMax = GivenRequestSize ?? node.RequestSizeBytesMax,
        TransactionOperationsMax = node.OperationsMax,
        TransactionOperationsOption = node.Names[OptionTable.MaxTxnOps],
    };

    /// <summary>Throws <see cref="ArgumentException"/> if an option is out of range.</summary>
    public void Validate()
    {
        var bounds = OptionTable.MaxRequestBytes.Bounds!;
        if (!bounds.Contains(RequestSizeBytesMax))
            throw new ArgumentException($"{RequestSizeOption ?? nameof(RequestSizeBytesMax)} ({RequestSizeBytesMax}) must be {bounds}.");
        if (PageKeysDefault < 1)
            throw new ArgumentException($"The default size of a page ({PageKeysDefault}) must be at least 1 key.");
        if (HealthTimeout <= TimeSpan.Zero)
            throw new ArgumentException($"The timeout of health checks ({HealthTimeout}) must be positive.");
    }
}
