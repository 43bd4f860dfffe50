using Lutra.Node.Model;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Links;

/// <summary>Parses received frames and passes on those that are allowed. Loop only.</summary>
internal sealed class LinkReader(LinkSet links, IPeerEvents events)
{
    private readonly RivalProcesses rivals = new(links, events);

    public void Read(PeerLink link, ReadOnlySpan<byte> bytes)
    {
        link.LastReceivedMs = links.NowMs;
        // Nothing after the first hello is parsed before that was validated, and handling a frame may close the connection.
        while (link.State is LinkState.AwaitingHello or LinkState.Established)
        {
            ReceivedFrame frame;
            try
            {
                if (!link.Parser.TryTake(ref bytes, out var body))
                    return;
                frame = Parse(link, body);
            }
            catch (FormatException fault)
            {
                CloseMalformed(link, fault.Message);
                return;
            }

            Handle(link, frame);
        }
    }

    private ReceivedFrame Parse(PeerLink link, ReadOnlyMemory<byte> body)
    {
        var kind = (FrameKind)body.Span[0];
        var reader = new ByteReader(body[1..]);
        switch (kind)
        {
            case FrameKind.Hello:
                var hello = HelloCodec.ReadHello(reader, out var protocolMin, out var protocolMax);
                return hello is null
                    ? new ReceivedFrame(kind, Refusal: new(RefusalCause.Other, Handshake.WrongProtocol(protocolMin, protocolMax)))
                    : new ReceivedFrame(kind, Hello: hello);
            case FrameKind.Refused:
                var refusal = HelloCodec.ReadRefused(reader, out var sender);
                return new ReceivedFrame(kind, Hello: sender, Refusal: refusal);
            case var _ when link.State != LinkState.Established:
                throw new FormatException($"Received a frame of type {(byte)kind} before the handshake.");
            case FrameKind.Ping or FrameKind.Pong:
                return new ReceivedFrame(kind, PingToken: HelloCodec.ReadPing(reader));
            case var _ when kind != FrameKind.Formation && !Handshake.IsSameCluster(links.Own, link.Hello!):
                throw new FormatException($"Received a frame of type {(byte)kind} from a node outside this cluster.");
            default:
                return new ReceivedFrame(kind, PeerFrameCodec.Read(kind, reader, link.Hello!.Node, links.Own.Node));
        }
    }

    private void Handle(PeerLink link, in ReceivedFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Hello when frame.Hello is { } hello:
                OnHello(link, hello);
                break;
            case FrameKind.Hello:
                links.Refuse(link, frame.Refusal!, peer: null);
                break;
            case FrameKind.Refused:
                links.RefusedByOther(link, frame.Refusal!, frame.Hello);
                break;
            case FrameKind.Ping:
                link.Outgoing.AddPong(frame.PingToken);
                break;
            case FrameKind.Pong:
                OnPong(link, frame.PingToken);
                break;
            default:
                events.Received(link.Hello!.Node, frame.Frame!);
                break;
        }
    }

    private void CloseMalformed(PeerLink link, string reason)
    {
        CoveragePoints.MalformedFrame.Hit();
        links.Malformed++;
        links.Reject(link, reason);
    }

    /// <summary>
    /// Safety depends on resolving rivals before <see cref="IPeerEvents.Validate"/>. That tells an older copy where this node's log ends,
    /// so by then nothing may arrive from the member's earlier process any more (docs/design/decisions/identity.md).
    /// </summary>
    private void OnHello(PeerLink link, Hello hello)
    {
        if (hello.Node == links.Own.Node)
        {
            MeetSelf(link, hello);
            return;
        }

        if (link.Hello is { } earlier && (earlier.Node != hello.Node || earlier.Start != hello.Start))
        {
            CloseMalformed(link, "The peer's identity changed during the connection.");
            return;
        }

        if (Handshake.ValidateProof(hello, link.Proves) is { } unproved)
        {
            links.Refuse(link, new PeerRefusal(RefusalCause.Other, unproved), peer: null);
            return;
        }

        var expected = link.Target?.Expected;
        if ((Handshake.Validate(links.Own, hello, expected) ?? rivals.Resolve(hello, isAtItsAddress: expected is not null)
            ?? events.Validate(hello)) is { } refusal)
        {
            links.Refuse(link, refusal, hello);
            return;
        }

        link.Hello = hello;
        if (link.State == LinkState.AwaitingHello)
        {
            link.Parser.BodyBytesMax = FrameHeader.BodyBytesMax;
            links.Established(link, hello);
        }

        events.HelloReceived(hello, link.Target?.Address);
    }

    /// <summary>This node dialled itself, or another process runs a copy of its folder.</summary>
    private void MeetSelf(PeerLink link, Hello hello)
    {
        if (!Handshake.IsSameProcess(links.Own, hello))
        {
            MeetCopy(link, hello);
        }
        else if (link.Target is { } target)
        {
            CoveragePoints.DialledItself.Hit();
            // The name of an expected node may resolve to this one for a while after addresses were reassigned, so it is tried again.
            if (target.Expected is null)
            {
                target.IsSelf = true;
                events.FoundSelf(target.Address);
            }

            links.Drop(link, "the address points to this node itself");
        }
        else
        {
            link.Outgoing.TryAddHello(links.Own);
            links.CloseOnceSent(link, "the connection came from this node itself");
        }
    }

    /// <summary>
    /// Only the end that dialled reports the copy, because only it has checked the other's certificate. Neither process stops, since each
    /// may have writes that the other lacks.
    /// </summary>
    private void MeetCopy(PeerLink link, Hello copy)
    {
        if (link.Target is { } target)
        {
            // An answered probe is repeated soon, which keeps the finding alive.
            if (target.IsProbe)
                target.Attempts = 0;
            events.FoundCopy(copy, target.Address);
        }
        else
        {
            link.Outgoing.TryAddHello(links.Own);
        }

        var text = $"Another process runs as node {copy.Node} (started {copy.Boots} and {links.Own.Boots} times): "
            + "a data directory was copied.";
        links.Refuse(link, new PeerRefusal(RefusalCause.Other, text), peer: null);
    }

    private void OnPong(PeerLink link, ulong token)
    {
        if (token <= (ulong)links.NowMs)
            (link.RoundTripMs, link.DeliveredMs) = (links.NowMs - (long)token, (long)token);
        if (token == (ulong)link.PingedAt.Ms)
            link.Measures!.RoundTrips.Stop(link.PingedAt.Timestamp);
    }
}

/// <summary>A parsed frame, with the value of its kind.</summary>
/// <param name="Refusal">Why the other end refused this node, or why its hello cannot be read.</param>
internal readonly record struct ReceivedFrame(
    FrameKind Kind, PeerFrame? Frame = null, Hello? Hello = null, PeerRefusal? Refusal = null, ulong PingToken = 0);
