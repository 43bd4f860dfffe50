namespace Lutra.Simulation.Checking;

/// <summary>
/// Checks whether a history of transactions over lists is strictly serializable (after Kingsbury and Alvaro, "Elle: Inferring Isolation
/// Anomalies from Experimental Observations"). Reads return whole lists, so they show the order of writes and reads. That order must have
/// no cycle, together with real time.
/// </summary>
internal static class ListHistoryChecker
{
    /// <summary>Describes the violation; null if there is none.</summary>
    public static string? Check(IReadOnlyList<ListTransaction> history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var writers = new SortedDictionary<int, int>();
        for (var at = 0; at < history.Count; at++)
        {
            foreach (var append in history[at].Appends)
                writers.Add(append.Element, at);
        }

        var orders = new SortedDictionary<int, int[]>();
        return OrdersOf(history, writers, orders) ?? FindCycle(history, writers, orders);
    }

    // Every read must return a prefix of the longest one, without duplicates and without elements that nobody appended.
    private static string? OrdersOf(IReadOnlyList<ListTransaction> history, SortedDictionary<int, int> writers, SortedDictionary<int, int[]> orders)
    {
        foreach (var transaction in history)
        {
            foreach (var (list, elements) in transaction.Reads)
            {
                if (!orders.TryGetValue(list, out var longest) || elements.Length > longest.Length)
                    (orders[list], longest) = ([.. elements], longest ?? []);
                var shared = Math.Min(elements.Length, longest.Length);
                if (!elements.AsSpan()[..shared].SequenceEqual(longest.AsSpan(0, shared)))
                    return $"list {list} was seen in two orders: [{string.Join(' ', longest)}], and by {transaction}";
            }
        }

        foreach (var (list, order) in orders)
        {
            if (order.Distinct().Count() < order.Length)
                return $"list {list} holds an element twice: [{string.Join(' ', order)}]";
            foreach (var element in order)
            {
                if (!writers.TryGetValue(element, out var writer) || !history[writer].Appends.Contains(new ListAppend(list, element)))
                    return $"list {list} contains {element}, which was never appended or whose append was refused";
            }
        }

        return null;
    }

    private static string? FindCycle(IReadOnlyList<ListTransaction> history, SortedDictionary<int, int> writers, SortedDictionary<int, int[]> orders)
    {
        var before = new OrderGraph(history.Count);
        before.AddRealTime(history);
        var unread = UnreadOf(history, orders);
        foreach (var (list, order) in orders)
        {
            for (var at = 1; at < order.Length; at++)
                before.Add(writers[order[at - 1]], writers[order[at]], $"list {list}: {order[at - 1]} precedes {order[at]}");
        }

        for (var reader = 0; reader < history.Count; reader++)
        {
            foreach (var (list, elements) in history[reader].Reads)
            {
                var order = orders[list];
                if (elements.Length > 0)
                    before.Add(writers[elements[^1]], reader, $"list {list}: {elements[^1]} was read");
                if (elements.Length < order.Length)
                    before.Add(reader, writers[order[elements.Length]], $"list {list}: {order[elements.Length]} was not there yet");
                else
                {
                    foreach (var writer in unread[list])
                        before.Add(reader, writer, $"list {list}: an append of it was not there yet");
                }
            }
        }

        return before.FindCycle() is { } cycle
            ? $"dependency cycle: {string.Join("; then ", cycle.Select(step => $"{history[step.From]} ({step.Why})"))}"
            : null;
    }

    // Acknowledged appends that nobody read come after everything that was read, or they are lost.
    private static ILookup<int, int> UnreadOf(IReadOnlyList<ListTransaction> history, SortedDictionary<int, int[]> orders)
    {
        var read = orders.Values.SelectMany(order => order).ToHashSet();
        return history.Index()
            .Where(each => !each.Item.IsUnknown)
            .SelectMany(each => each.Item.Appends.Select(append => (append.List, append.Element, Writer: each.Index)))
            .Where(append => !read.Contains(append.Element))
            .ToLookup(append => append.List, append => append.Writer);
    }
}
