using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Tests.Peers;

/// <summary>The other end of a connection. It sends whatever the test wants.</summary>
internal sealed class RawPeer : IConnectionHandler
{
    private readonly FrameParser parser = new() { BodyBytesMax = FrameHeader.BodyBytesMax };
    private readonly Action<RawPeer> opened;

    public RawPeer(PeerWorld world, ulong from, ulong to, Action<RawPeer> opened)
    {
        this.opened = opened;
        world.Fabric.Start($"n{from}", world.Scheduler.StartProcess($"raw {from}")).Dial(PeerWorld.Address(to), this);
    }

    /// <summary>Accepts a connection and answers with its own hello, whatever it receives.</summary>
    public RawPeer(Hello hello) => opened = peer => peer.Send(writer => HelloCodec.Write(writer, hello));

    public IConnection? Connection { get; private set; }

    public CloseReason? Ended { get; private set; }

    /// <summary>The received frames.</summary>
    public List<ReadOnlyMemory<byte>> HelloReceived { get; } = [];

    public IEnumerable<FrameKind> Kinds => HelloReceived.Select(body => (FrameKind)body.Span[0]);

    public string? Refusal =>
        HelloReceived.Where(body => body.Span[0] == (byte)FrameKind.Refused)
            .Select(body => HelloCodec.ReadRefused(new ByteReader(body[1..]), out _).Text).SingleOrDefault();

    public void Send(params Action<ByteWriter>[] frames)
    {
        var writer = new ByteWriter();
        foreach (var frame in frames)
            frame(writer);
        Connection!.Send(writer.WrittenMemory);
    }

    void IConnectionHandler.Opened(IConnection connection)
    {
        Connection = connection;
        opened(this);
    }

    void IConnectionHandler.Received(IConnection connection, ReadOnlySpan<byte> bytes)
    {
        while (parser.TryTake(ref bytes, out var body))
            HelloReceived.Add(body);
    }

    void IConnectionHandler.Sent(IConnection connection, int bytes)
    {
        // It sends little.
    }

    void IConnectionHandler.Closed(IConnection? connection, CloseReason reason, string message) => Ended = reason;
}
