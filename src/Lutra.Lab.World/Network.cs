using Lutra.Raft;

namespace Lutra.Lab.World;

/// <summary>Links between all nodes. Each keeps the order of its messages, as a connection does.</summary>
public sealed class Network(Random random, int size)
{
    private const int DelayMin = 8;
    private const int DelayMax = 12;
    private const int SlowFactor = 5;

    // Messages on one link stay far enough apart to be seen.
    private const int Gap = 3;

    private readonly LineState[,] lines = new LineState[size + 1, size + 1];
    private readonly int[,] lastArrival = new int[size + 1, size + 1];
    private readonly List<Packet> packets = [];
    private long sent;

    /// <summary>In the order in which they were sent.</summary>
    public IReadOnlyList<Packet> Packets => packets;

    public LineState Line(int one, int other) => lines[one, other];

    public void Set(int one, int other, LineState state)
    {
        lines[one, other] = lines[other, one] = state;
        if (state == LineState.Cut)
            packets.RemoveAll(packet => (packet.From == one && packet.To == other) || (packet.From == other && packet.To == one));
    }

    public void Send(Message message, int now)
    {
        var (from, to) = ((int)message.From.Value, (int)message.To.Value);
        var delay = random.Next(DelayMin, DelayMax + 1);
        if (lines[from, to] == LineState.Slow)
            delay *= SlowFactor;
        var isLost = lines[from, to] == LineState.Cut;
        var arrival = now + delay;
        if (!isLost)
            lastArrival[from, to] = arrival = Math.Max(arrival, lastArrival[from, to] + Gap);
        packets.Add(new Packet(++sent, message, now, arrival, isLost));
    }

    /// <summary>Removes and returns the messages that arrive now.</summary>
    public IReadOnlyList<Packet> TakeArrived(int now)
    {
        packets.RemoveAll(packet => packet.IsLost && now - packet.SentAt >= (packet.ArrivesAt - packet.SentAt) / 2);
        var arrived = packets.FindAll(packet => packet.ArrivesAt <= now);
        packets.RemoveAll(packet => packet.ArrivesAt <= now);
        return arrived;
    }

    /// <summary>The node is off. Messages to and from it are lost.</summary>
    public void Forget(int node) => packets.RemoveAll(packet => packet.From == node || packet.To == node);
}
