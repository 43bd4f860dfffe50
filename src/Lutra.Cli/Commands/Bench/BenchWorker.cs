using Lutra.Client.Grpc;

namespace Lutra.Cli.Commands.Bench;

/// <summary>Sends one request after the other.</summary>
/// <param name="channel">May be shared with other workers.</param>
internal sealed class BenchWorker(int number, GrpcChannel channel, int valueBytes)
{
    private readonly byte[] value = new byte[valueBytes];

    public int Number => number;

    public GrpcChannel Channel => channel;

    /// <summary>Seeded with the worker's number, so that every run sends the same requests.</summary>
    public Random Random { get; } = new(number);

    public LatencyHistogram Latencies { get; set; } = new();

    public long Errors { get; set; }

    public string? LastError { get; set; }

    public byte[] NextValue()
    {
        Random.NextBytes(value);
        return value;
    }
}
