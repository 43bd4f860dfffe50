using Lutra.Node.Peers.Frames;

namespace Lutra.Simulation.Network;

/// <summary>
/// Drops, duplicates and delays single Raft messages within connections that otherwise keep their order. This is what a peer sees when
/// connections break and reconnect at bad moments, but much more often. A delayed message arrives later, maybe in another term or from a
/// process that has ended. Frames of protocols that rely on the order of a connection (hello, formation, forwarding, transfers) are not
/// touched.
/// </summary>
/// <param name="random">A random stream for the shuffler alone.</param>
/// <param name="loss">The probability that a message is lost.</param>
/// <param name="duplicate">The probability that a message arrives twice in a row.</param>
/// <param name="hold">The probability that a copy is kept and sent again with a later message.</param>
/// <param name="only">Which messages are affected, by kind and receiver; null: all.</param>
internal sealed class MessageShuffler(Random random, double loss, double duplicate, double hold, Func<FrameKind, string, bool>? only = null)
{
    private const int HeldMax = 32;

    /// <summary>Whether it affects a kind of message, and maybe loses all of that kind.</summary>
    public bool IsSelective => only is not null;

    private readonly SortedDictionary<(string From, string To), List<byte[]>> held = [];
    private readonly List<byte> reworked = [];

    /// <summary>
    /// The machine now runs another node. Frames do not name their node, the handshake of the connection does, so messages to or from the
    /// former node must never appear on a connection of the new one.
    /// </summary>
    public void Forget(string host)
    {
        foreach (var way in held.Keys.Where(way => way.From == host || way.To == host).ToArray())
            held.Remove(way);
    }

    public ReadOnlySpan<byte> Apply(string from, string to, ReadOnlySpan<byte> bytes)
    {
        if (!IsWholeFrames(bytes))
            return bytes;
        reworked.Clear();
        while (!bytes.IsEmpty)
        {
            var frame = bytes[..LengthOf(bytes)];
            bytes = bytes[frame.Length..];
            if (BasicKindOf(frame) is var kind && MayShuffle(kind) && only?.Invoke(kind, to) != false)
                Shuffle(from, to, frame);
            else
                reworked.AddRange(frame);
        }

        return reworked.ToArray();
    }

    private void Shuffle(string from, string to, ReadOnlySpan<byte> frame)
    {
        if (random.NextDouble() >= loss)
            reworked.AddRange(frame);
        if (random.NextDouble() < duplicate)
            reworked.AddRange(frame);
        if (!held.TryGetValue((from, to), out var kept))
            held.Add((from, to), kept = []);
        if (kept.Count > 0 && random.NextDouble() < hold)
        {
            var again = random.Next(kept.Count);
            reworked.AddRange(kept[again]);
            kept.RemoveAt(again);
        }

        if (kept.Count < HeldMax && random.NextDouble() < hold)
            kept.Add(frame.ToArray());
    }

    private static bool IsWholeFrames(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > FrameHeader.SizeBytes && LengthOf(bytes) is var length && length > FrameHeader.SizeBytes && length <= bytes.Length)
            bytes = bytes[length..];
        return bytes.IsEmpty;
    }

    private static int LengthOf(ReadOnlySpan<byte> bytes) => (int)Math.Min(int.MaxValue, FrameHeader.SizeBytes + (long)FrameHeader.Read(bytes).BodyLengthBytes);

    private static bool MayShuffle(FrameKind kind) =>
        kind is (>= FrameKind.PreVoteRequest and <= FrameKind.HeartbeatReply) or FrameKind.ReadIndexRequest or FrameKind.ReadIndexReply;

    private static FrameKind BasicKindOf(ReadOnlySpan<byte> frame) => (FrameKind)frame[FrameHeader.SizeBytes] switch
    {
        FrameKind.AppendWithOffer => FrameKind.AppendRequest,
        FrameKind.HeartbeatReplyWithDurable => FrameKind.HeartbeatReply,
        var other => other,
    };
}
