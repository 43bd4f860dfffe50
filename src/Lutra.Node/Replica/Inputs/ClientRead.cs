namespace Lutra.Node.Replica.Inputs;

/// <summary>A linearizable read that waits for its read index and for this node to apply it. Completed exactly once.</summary>
internal abstract class ClientRead : LoopInput
{
    /// <summary>When the caller stops waiting, on the node's monotonic clock.</summary>
    public long DeadlineMillis { get; protected set; }

    /// <summary>A view pinned from now on contains every write that was acknowledged before the read started.</summary>
    public abstract void Ready();

    public abstract void Failed(LutraError error, string message);

    internal sealed override void Refuse() => Failed(LutraError.Stopped, "The node has stopped.");
}
