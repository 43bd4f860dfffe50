using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

internal static class LatencyCodec
{
    private const int MembersMax = 256;

    public static FrameKind Write(ByteWriter writer, LatencyFrame frame)
    {
        WriteMillis(writer, frame.PauseMillis);
        WriteMillis(writer, frame.QueueMillis);
        writer.Flag(frame.SyncMillis is not null);
        if (frame.SyncMillis is { } sync)
            WriteMillis(writer, sync);
        writer.Varint(frame.RoundTrips.Count);
        foreach (var (peer, millis) in frame.RoundTrips)
        {
            writer.UInt64(peer.Value);
            WriteMillis(writer, millis);
        }

        return FrameKind.Latency;
    }

    public static LatencyFrame Read(ref ByteReader reader)
    {
        var (pause, queue) = (ReadMillis(ref reader), ReadMillis(ref reader));
        int? sync = reader.Flag() ? ReadMillis(ref reader) : null;
        var roundTrips = new RoundTrip[reader.Count(sizeof(ulong) + 1, MembersMax)];
        foreach (ref var roundTrip in roundTrips.AsSpan())
            roundTrip = new RoundTrip(new NodeId(reader.UInt64()), ReadMillis(ref reader));
        return new LatencyFrame(pause, queue, sync, roundTrips);
    }

    private static void WriteMillis(ByteWriter writer, int millis) => writer.Varint(Math.Clamp(millis, 0, LatencyFrame.MillisMax));

    private static int ReadMillis(ref ByteReader reader) => reader.VarintInt32(LatencyFrame.MillisMax);
}
