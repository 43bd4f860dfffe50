namespace Lutra.Node.Admission;

/// <summary>
/// Limits the number of connections. At the limit a new one replaces the newest of a host that has more than twice as many, so a program
/// that leaks connections does not lock out other machines. Connections that were accepted while idle can outgrow the memory later; then the
/// newest of those that are throttled are closed. Thread-safe.
/// </summary>
/// <param name="memory">Null if the process has no memory limit.</param>
internal sealed class ConnectionLimit(int connectionsMax, ConnectionMemory? memory, TimeProvider time, ConnectionLimit.ILog log)
{
    // Long enough that a single collection is no stall.
    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ThrottledWithin = TimeSpan.FromSeconds(10);

    // Closed clients reconnect at once, and would stall the process again.
    private static readonly TimeSpan FullAfterClosing = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<string, LinkedList<Connection>> hosts = [];
    private int count;
    private bool isWatchingMemory;
    private (long At, int Count)? afterClosing;

    public interface ILog
    {
        /// <param name="hostCount">The connections of <paramref name="host"/>, which has the most.</param>
        void LimitReached(int count, string limitName, int hostCount, string host);

        /// <param name="heaviest">A connection of the host that loses the most.</param>
        void ProcessStalled(int closed, int count, ClientAccount heaviest);
    }

    /// <summary>Counts a connection until the result is disposed. Returns null if it was closed instead.</summary>
    /// <param name="close">Closes the connection, now or when it must make room.</param>
    public IDisposable? TryAdmit(ClientAccount client, Action close)
    {
        var connection = new Connection(this, client, close);
        var surplus = Add(connection.Place);
        surplus?.Drop();
        return surplus == connection ? null : connection;
    }

    /// <returns>The connection that must be closed, if any.</returns>
    private Connection? Add(LinkedListNode<Connection> place)
    {
        var host = place.Value.Client.Host;
        lock (gate)
        {
            var isShort = memory?.IsExhaustedBy(count) == true
                || (afterClosing is { } left && count >= left.Count && time.GetElapsedTime(left.At) < FullAfterClosing);
            if (!hosts.TryGetValue(host, out var own))
                hosts[host] = own = [];
            own.AddLast(place);
            if (++count <= connectionsMax && !isShort)
            {
                WatchMemory();
                return null;
            }

            var heaviest = hosts.MaxBy(static each => each.Value.Count);
            if (heaviest.Value.Count > 2 * own.Count)
                place = heaviest.Value.Last!;
            Remove(place);
            log.LimitReached(count, isShort ? "memory limit" : "connection limit", heaviest.Value.Count, heaviest.Key);
            return place.Value;
        }
    }

    private void WatchMemory()
    {
        if (isWatchingMemory || !(count > memory?.AssuredConnections))
            return;
        isWatchingMemory = true;
        memory.BeginSample();
        _ = Task.Delay(SampleTime, time).ContinueWith(
            _ => CheckMemory(memory), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void CheckMemory(ConnectionMemory watched)
    {
        List<Connection> surplus;
        lock (gate)
        {
            surplus = watched.HasStalled() ? RemoveThrottled(count - watched.AssuredConnections) : [];
            isWatchingMemory = false;
            WatchMemory();
        }

        foreach (var connection in surplus)
            connection.Drop();
    }

    /// <summary>Takes them from the hosts that have the most, newest first.</summary>
    private List<Connection> RemoveThrottled(long countMax)
    {
        var places = hosts.Values
            .SelectMany(own => PlacesOf(own).Where(place => place.Value.Client.WasThrottledWithin(ThrottledWithin)).Index())
            .OrderByDescending(static each => each.Index).Take((int)Math.Max(0, countMax)).Select(static each => each.Item).ToList();
        if (places.Count == 0)
            return [];
        var client = places[0].Value.Client;
        log.ProcessStalled(places.Count, count, client);
        places.ForEach(Remove);
        afterClosing = (time.GetTimestamp(), count);
        return [.. places.Select(static place => place.Value)];
    }

    private static IEnumerable<LinkedListNode<Connection>> PlacesOf(LinkedList<Connection> own)
    {
        for (var place = own.First; place is not null; place = place.Next)
            yield return place;
    }

    private void Remove(LinkedListNode<Connection> place)
    {
        if (place.List is not { } own)
            return;
        own.Remove(place);
        count--;
        if (own.Count == 0)
            hosts.Remove(place.Value.Client.Host);
    }

    private sealed class Connection(ConnectionLimit limit, ClientAccount client, Action close) : IDisposable
    {
        public ClientAccount Client => client;

        public LinkedListNode<Connection> Place => field ??= new(this);

        public void Drop()
        {
            client.CountDropped();
            client.Accounts.RefusedConnections.Add();
            close();
        }

        public void Dispose()
        {
            lock (limit.gate)
                limit.Remove(Place);
        }
    }
}
