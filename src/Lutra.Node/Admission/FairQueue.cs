namespace Lutra.Node.Admission;

/// <summary>Waiters in round-robin order of their clients, and in order of arrival for each client. Not thread-safe.</summary>
internal sealed class FairQueue<TClient, T>
    where TClient : notnull
{
    private readonly Dictionary<TClient, LinkedListNode<LinkedList<T>>> lanes = [];
    private readonly LinkedList<LinkedList<T>> order = [];

    public bool IsEmpty => order.Count == 0;

    /// <summary>The first waiter of each client, beginning with the client whose turn it is.</summary>
    public IEnumerable<LinkedListNode<T>> Heads => order.Select(static lane => lane.First!);

    /// <summary>The same in reverse order.</summary>
    public IEnumerable<LinkedListNode<T>> HeadsFromLast
    {
        get
        {
            for (var lane = order.Last; lane is not null; lane = lane.Previous)
                yield return lane.Value.First!;
        }
    }

    public bool Has(TClient client) => lanes.ContainsKey(client);

    public int CountOf(TClient client) => lanes.GetValueOrDefault(client)?.Value.Count ?? 0;

    public bool HasOthersThan(TClient client) => order.Count > (Has(client) ? 1 : 0);

    public LinkedListNode<T> Add(TClient client, T waiter)
    {
        if (!lanes.TryGetValue(client, out var lane))
            lanes[client] = lane = order.AddLast(new LinkedList<T>());
        return lane.Value.AddLast(waiter);
    }

    /// <summary>Removes a waiter and ends the turn of its client.</summary>
    /// <returns>False if it was removed before.</returns>
    public bool Remove(TClient client, LinkedListNode<T> waiter)
    {
        if (waiter.List is null)
            return false;
        var lane = lanes[client];
        lane.Value.Remove(waiter);
        order.Remove(lane);
        if (lane.Value.Count > 0)
            order.AddLast(lane);
        else
            lanes.Remove(client);
        return true;
    }
}
