using Lutra.Keyspace.Model;
using Lutra.Node.Replica.Apply;
using Lutra.Raft;

namespace Lutra.Node.Replica.Inputs;

/// <summary>
/// A command of this process. Posted to the loop once and completed exactly once, on any thread. The object may be reused after that.
/// </summary>
internal abstract class ClientWrite : LoopInput
{
    /// <summary>The encoded command. Its proposal id consists of this node's origin and <see cref="Number"/>.</summary>
    public Memory<byte> Command { get; protected set; }

    public ulong Number { get; protected set; }

    /// <summary>When the caller stops waiting, on the node's monotonic clock.</summary>
    public long DeadlineMillis { get; protected set; }

    /// <summary>
    /// The term in which it was appended or sent. If it is not applied before the first entry of a later term, it never will be.
    /// </summary>
    public Term Term { get; set; }

    /// <summary>The log position; index 0 if unknown.</summary>
    public LogPosition Position { get; set; }

    /// <summary>Why the leader has postponed the latest attempt; null if it has not.</summary>
    public string? PostponedBecause { get; set; }

    /// <summary>The applier worked on it since its deadline was set. Used by <see cref="PendingWrites"/> only.</summary>
    public bool IsApplying { get; set; }

    /// <summary>The command was applied here, successfully or not.</summary>
    public abstract void Applied(in AppliedEntry entry);

    /// <summary><paramref name="error"/> says whether the command was certainly not done or the outcome is unknown.</summary>
    public abstract void Failed(LutraError error, string message);

    internal sealed override void Refuse() => Failed(LutraError.Stopped, "The node has stopped. Nothing was changed.");
}
