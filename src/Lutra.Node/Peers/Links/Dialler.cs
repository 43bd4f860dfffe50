using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>Decides which addresses to dial and when.</summary>
internal sealed class Dialler(INetwork network, PeerOptions options, Random random)
{
    /// <summary>After a connection that lasted this long, redialling starts without a delay.</summary>
    private const long HeldMs = 1_000;

    private List<DialTarget> targets = [];

    public IReadOnlyList<DialTarget> Targets => targets;

    public long Attempts { get; private set; }

    /// <summary>Replaces the addresses; returns those that are no longer needed.</summary>
    public List<DialTarget> Set(IReadOnlyList<PeerTarget> wanted, NodeId self)
    {
        var kept = new List<DialTarget>();
        foreach (var target in wanted.Distinct())
        {
            if (target.Node != self)
                kept.Add(targets.Find(old => old.Matches(target)) ?? new DialTarget(target));
        }

        var dropped = targets.Except(kept).ToList();
        targets = kept;
        return dropped;
    }

    /// <summary>Whether a dialled connection to <paramref name="node"/> at <paramref name="address"/> is still needed.</summary>
    public bool IsWanted(NodeId node, string address) =>
        targets.Exists(target => !target.IsProbe && (target.Node == node || (target.Expected is null && target.Address == address)));

    /// <summary>Whether <paramref name="node"/> was the last to answer at <paramref name="address"/>.</summary>
    public bool Answered(NodeId node, string address) => targets.Exists(target => target.Node == node && target.Address == address);

    /// <summary>The node that must answer at <paramref name="address"/>, or null.</summary>
    public NodeId? ExpectedAt(string address) => targets.Find(target => target.Expected is not null && target.Address == address)?.Expected;

    /// <summary>Dials the addresses that are due and not connected.</summary>
    public void DialDue(long nowMs, Func<DialTarget, bool> isConnected, Func<DialTarget, PeerLink> newLink)
    {
        foreach (var target in targets)
        {
            if (!NeedsDial(target, isConnected) || nowMs < target.NextDialMs)
                continue;

            target.IsOutdated = false;
            target.Attempts++;
            Attempts++;
            target.Link = newLink(target);
            network.Dial(target.Address, target.Link);
        }
    }

    /// <summary>Opens another connection to a connected peer, and leaves the present one open.</summary>
    public void DialAgain(NodeId peer, long atMs)
    {
        foreach (var target in targets.Where(target => target.Node == peer && !target.IsProbe))
        {
            target.IsOutdated = true;
            target.NextDialMs = atMs;
        }
    }

    public long DueMs(Func<DialTarget, bool> isConnected)
    {
        var due = long.MaxValue;
        foreach (var target in targets)
        {
            if (NeedsDial(target, isConnected))
                due = Math.Min(due, target.NextDialMs);
        }

        return due;
    }

    public void AttemptFailed(DialTarget target, long nowMs) => target.NextDialMs = nowMs + target.BackoffMs(options, random);

    public void ForgetFailures(NodeId peer)
    {
        foreach (var target in targets.Where(target => target.Node == peer))
            target.Failure = null;
    }

    /// <summary>
    /// The last connection with a peer ended after <paramref name="heldMs"/>. Redials at once, unless connections keep ending early.
    /// </summary>
    public void PeerLost(NodeId peer, long heldMs, bool mayHaveDied, long nowMs)
    {
        ForgetFailures(peer);
        foreach (var target in targets.Where(target => target.Node == peer))
        {
            if (heldMs >= HeldMs)
                target.Attempts = 0;
            target.NextDialMs = nowMs + target.BackoffMs(options, random);
            target.LostNode = mayHaveDied ? peer : null;
        }
    }

    private static bool NeedsDial(DialTarget target, Func<DialTarget, bool> isConnected) => target switch
    {
        { IsSelf: true } => false,
        { IsOutdated: true } => target.Link is null or { State: LinkState.Established },
        _ => target.Link is null && !isConnected(target),
    };
}
