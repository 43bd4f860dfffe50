using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>The state of dialling one address.</summary>
internal sealed class DialTarget(PeerTarget target)
{
    // Unanswered probes become rare, because an empty node with other credentials creates no cluster while they keep arriving.
    private const long ProbeIntervalMs = 5_000;
    private const long ProbeIntervalMaxMs = 60_000;

    public string Address => target.Address;

    public bool IsProbe => target.IsProbe;

    /// <summary>The node that must answer; null: any.</summary>
    public NodeId? Expected => target.Node;

    /// <summary>The node that answered last, or must answer.</summary>
    public NodeId? Node { get; set; } = target.Node;

    /// <summary>This node itself answered here.</summary>
    public bool IsSelf { get; set; }

    /// <summary>The current attempt or the resulting connection.</summary>
    public PeerLink? Link { get; set; }

    /// <summary>A new connection is wanted, even if there is one. False once the attempt has begun.</summary>
    public bool IsOutdated { get; set; }

    /// <summary>Attempts since the last stable connection, or the last answer to a probe.</summary>
    public int Attempts { get; set; }

    public long NextDialMs { get; set; }

    /// <summary>
    /// The last connection with this peer ended. Once an attempt is refused, the peer's process has ended. The first attempts may still reach
    /// a process that is ending, and fail otherwise.
    /// </summary>
    public NodeId? LostNode { get; set; }

    /// <summary>Why the last attempt failed; null if there has been a connection since.</summary>
    public DialFailure? Failure { get; set; }

    public bool Matches(PeerTarget other) => target == other;

    /// <summary>Doubles with each attempt up to the maximum. The random part keeps many nodes from dialling at the same time.</summary>
    public long BackoffMs(PeerOptions options, Random random)
    {
        if (IsProbe)
            return Math.Clamp(Attempts * ProbeIntervalMs, ProbeIntervalMs, ProbeIntervalMaxMs);
        if (Attempts == 0)
            return 0;

        var whole = Math.Min(options.BackoffMaxMs, options.BackoffMinMs << Math.Min(Attempts - 1, 16));
        return whole / 2 + random.NextInt64(whole / 2 + 1);
    }
}
