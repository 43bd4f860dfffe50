namespace Lutra.Bench.Peers;

/// <summary>A row of <see cref="PeersBench"/>.</summary>
/// <param name="Operation">As the generator names it.</param>
internal sealed record PeerWorkload(string Name, string Operation, int Callers, int Connections)
{
    public static PeerWorkload Fill { get; } = new("fill", "fill", 200, 200);

    public static PeerWorkload[] All { get; } =
    [
        new("put-shared", "put", 200, 9),
        new("put-own", "put", 200, 200),
        new("put-single", "put", 1, 3),
        new("batch-shared", "batch", 200, 9),
        new("batch-own", "batch", 200, 200),
        new("cas-shared", "swap", 200, 9),
        new("cas-own", "swap", 200, 200),
        new("get-shared", "get", 200, 9),
        new("get-own", "get", 200, 200),
        new("local-shared", "local", 200, 9),
        new("local-own", "local", 200, 200),
        new("watch", "watch", 100, 100),
        new("fleet", "watch", 2000, 2000),
    ];
}
