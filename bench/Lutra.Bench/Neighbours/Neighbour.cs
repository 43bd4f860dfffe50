namespace Lutra.Bench.Neighbours;

internal enum Behaviour
{
    /// <summary>Sends the next request as soon as it has read a response.</summary>
    Greedy,

    /// <summary>Each connection carries about 320 KiB a second.</summary>
    Slow,

    /// <summary>Stops reading and writing its sockets, like a paused process.</summary>
    Frozen,

    /// <summary>Serves its connections, but never reads the body of a response.</summary>
    Stalled,

    /// <summary>Cancels each request within 200 ms.</summary>
    Cancelling,

    /// <summary>Closes its connections within a second, in the middle of their requests, and opens new ones.</summary>
    Reconnecting,
}

/// <summary>One noisy client.</summary>
/// <param name="Callers">The number of concurrent requests.</param>
internal sealed record Neighbour(
    int Number, TimeSpan Start, TimeSpan Duration, Workload Workload, Api Api, DataSet Data, int Callers, int Connections, Behaviour Behaviour, int Node)
{
    // etcd builds each response in memory, so a thousand concurrent lists would exhaust the machine.
    private const int EtcdScansMax = 30;

    /// <summary>An endless schedule in order of start, which depends only on the arguments. Each round has every workload once.</summary>
    /// <param name="fitsEtcd">Leaves out what etcd cannot serve.</param>
    public static IEnumerable<Neighbour> Schedule(int seed, int nodes, int[] counts, bool fitsEtcd)
    {
        var random = new Random(seed);
        T Pick<T>(params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

        Workload[] round = [.. Workload.All.Where(workload => workload.IsInEtcd || !fitsEtcd)];
        for (var number = 0; ; number++)
        {
            if (number % round.Length == 0)
                random.Shuffle(round);
            var workload = round[number % round.Length];
            var api = Pick(Api.Grpc, Api.Grpc, Api.Gateway, fitsEtcd ? Api.Grpc : Api.Rest);

            // Not every API has every method.
            api = workload.Requests(new RequestBuilder(api, DataSet.All[0], 0, 1, 1))[0].Api;
            var callers = Math.Min(Pick<int>(counts), fitsEtcd && workload.Scans ? EtcdScansMax : int.MaxValue);
            var connections = api == Api.Grpc ? Math.Min(callers, Pick(1, 1, 10, 1000)) : callers;

            // About six are active at a time. Some outlast every timeout of the server.
            var duration = TimeSpan.FromSeconds(random.Next(40) == 0 ? 45 : random.Next(2, 7));
            yield return new(
                number, number * TimeSpan.FromSeconds(0.85), duration, workload, api, Pick(DataSet.All), callers, connections,
                Pick<Behaviour>([Behaviour.Greedy, .. Enum.GetValues<Behaviour>()]), random.Next(nodes));
        }
    }

    public override string ToString() =>
        $"#{Number} {Behaviour} {Workload.Name} over {Api}, {Data.ValueBytes} B, {Callers} callers on {Connections} connections to node {Node + 1}, " +
        $"{Start.TotalSeconds:0.0} to {(Start + Duration).TotalSeconds:0.0} s";
}
