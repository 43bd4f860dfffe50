namespace Lutra.Raft.Driver;

/// <summary>
/// Holds messages back until the term and the vote on which they rely are durable (pitfalls E01, E02). Messages that rely on the log are
/// held back by their senders. Hard states only increase, so messages are released in order.
/// </summary>
internal sealed class Outbox(HardState durable)
{
    /// <summary>
    /// The maximum number of messages held back while the disk is busy. More are dropped, as a network might do: peers repeat their
    /// requests.
    /// </summary>
    public const int HeldMax = 4096;

    private readonly Queue<(HardState Required, Message Message)> held = new();
    private HardState emitted = durable;
    private HardState current = durable;

    /// <summary>The hard state on disk.</summary>
    public HardState Durable { get; private set; } = durable;

    /// <summary>The node has a new term or vote. No message may leave until that is durable.</summary>
    public void Change(HardState next)
    {
        Invariant.Holds(next.Covers(current), "The term must not decrease, and a vote must not change within a term.");
        if (next.Term > current.Term)
            held.Clear();
        current = next;
    }

    public void Send(Message message, List<Message> released)
    {
        if (Durable.Covers(current))
            released.Add(message);
        else if (held.Count < HeldMax)
            held.Enqueue((current, message));
    }

    /// <summary>The hard state that the driver must still persist; null: none.</summary>
    public HardState? TakeChanged()
    {
        if (emitted == current)
            return null;
        emitted = current;
        return current;
    }

    public void Persisted(HardState hardState, List<Message> released)
    {
        Invariant.Holds(emitted.Covers(hardState), "Only a submitted hard state can become durable.");
        if (hardState.Covers(Durable))
            Durable = hardState;
        while (held.TryPeek(out var first) && Durable.Covers(first.Required))
            released.Add(held.Dequeue().Message);
    }
}
