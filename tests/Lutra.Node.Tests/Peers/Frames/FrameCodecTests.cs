using Lutra.Keyspace.Views;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Node.Tests.Peers.Frames;

/// <summary>Every frame reads as it was written and has the bytes in docs/formats.md. Nothing else is accepted.</summary>
public sealed class FrameCodecTests
{
    private static readonly int Cases = Tier.Pick(20, check: 100, full: 1000);

    [Fact]
    public void Every_frame_survives_the_wire() => Seeded.ForAll(Cases, random =>
    {
        foreach (var frame in new FrameSamples(random).All())
            Assert.Equal(FrameText.Of(frame), FrameText.Of(Decode(Encode(frame))));
    });

    [Fact]
    public void A_hello_survives_the_wire_and_what_a_later_protocol_adds_is_passed_over() => Seeded.ForAll(Cases, random =>
    {
        var hello = new FrameSamples(random).Hello();
        var writer = new ByteWriter();
        HelloCodec.Write(writer, hello);
        byte[] longer = [.. writer.Written[FrameHeader.SizeBytes..].ToArray(), .. random.NextArray(lengthMax: 100)];
        Assert.Equal(FrameText.Of(hello), FrameText.Of(HelloCodec.ReadHello(new ByteReader(longer.AsMemory(1)), out _, out _)));
    });

    [Fact]
    public void Every_kind_of_frame_and_of_message_is_among_the_samples()
    {
        var samples = new FrameSamples(new Random(1)).All().ToArray();
        var kinds = samples.Select(sample => Encode(sample)[FrameHeader.SizeBytes]).ToHashSet();
        FrameKind[] greetings = [FrameKind.Hello, FrameKind.Refused, FrameKind.Ping, FrameKind.Pong];
        Assert.Equal(Enum.GetValues<FrameKind>().Except(greetings).Select(kind => (byte)kind).Order(), kinds.Order());
        Assert.Equal(
            typeof(PeerFrame).Assembly.GetTypes().Where(type => type.BaseType == typeof(PeerFrame)).OrderBy(type => type.Name),
            samples.Select(sample => sample.GetType()).Distinct().OrderBy(type => type.Name));
        Assert.Equal(
            typeof(Message).Assembly.GetTypes().Where(type => type.BaseType == typeof(Message)).OrderBy(type => type.Name),
            samples.OfType<RaftFrame>().Select(sample => sample.Message.GetType()).Distinct().OrderBy(type => type.Name));
    }

    [Fact]
    public void A_heartbeat_is_these_bytes() => Assert.Equal(
        "05000000" + "17592C85" + "18" + "07" + "AC02" + "09",
        Convert.ToHexString(Encode(new RaftFrame(new Heartbeat(FrameSamples.From, FrameSamples.To, new Term(7), new LogIndex(300), 9)))));

    [Fact]
    public void An_append_is_these_bytes() => Assert.Equal(
        "10000000" + "9964DF93" + "15" + "07" + "0A06" + "0B" + "01" + "02" + "06" + "01" + "00" + "07" + "02" + "03616263",
        Convert.ToHexString(Encode(new RaftFrame(new AppendRequest(
            FrameSamples.From, FrameSamples.To, new Term(7), new LogPosition(new LogIndex(10), new Term(6)),
            new Entry[]
            {
                new(new LogIndex(11), new Term(6), EntryKind.Empty, default),
                new(new LogIndex(12), new Term(7), EntryKind.Command, "abc"u8.ToArray()),
            },
            new LogIndex(11), 1)))));

    [Fact]
    public void An_offer_and_a_durable_index_are_these_bytes()
    {
        var (from, to, term) = (FrameSamples.From, FrameSamples.To, new Term(7));
        var append = new AppendRequest(from, to, term, new LogPosition(new LogIndex(12), term), default, new LogIndex(11), 1);
        Assert.Equal("1D" + "0C" + "07" + "0C07" + "0B" + "01" + "00", Body(append with { Offer = new LogIndex(12) }));
        Assert.Equal("1E" + "07" + "09" + "AC02", Body(new HeartbeatReply(from, to, term, 9) { Durable = new LogIndex(300) }));

        static string Body(Message message) => Convert.ToHexString(Encode(new RaftFrame(message)).AsSpan(FrameHeader.SizeBytes));
    }

    [Fact]
    public void A_hello_is_these_bytes()
    {
        var writer = new ByteWriter();
        HelloCodec.Write(writer, new Hello(
            1, 1, "c", new ClusterId(0xC1), new NodeId(0xA1), new NodeId(0xB2), "one", LabelGiven: true, Boots: 3, "h:1", "h:2", FormationStage.Begun, ["x:9"], new LogIndex(5))
        {
            BaseState = 0xBA,
            Opened = new OpenedLog(new Term(7), new LogIndex(300)),
            Run = 0x0102,
            FeatureLevel = 6,
        });
        Assert.Equal(
            "6E000000" + "C38CC06A" + "01" + "4C555431" + "0100" + "0100" + "0163" + "03" + "07" + "A100000000000000"
            + "C1000000000000000000000000000000" + "B200000000000000" + "036F6E65" + "03" + "03683A31" + "03683A32" + "01" + "03783A39"
            + "BA000000000000000000000000000000" + "07" + "AC02" + "05" + "0201000000000000" + "06"
            + "00000000000000000000000000000000" + "00" + "00",
            Convert.ToHexString(writer.Written));
    }

    [Fact]
    public void Every_beginning_of_a_frame_is_refused() => Seeded.ForAll(Cases, random =>
    {
        foreach (var frame in new FrameSamples(random).All())
        {
            var body = Encode(frame).AsMemory(FrameHeader.SizeBytes);
            for (var length = 1; length < body.Length; length++)
                Assert.Throws<FormatException>(() => DecodeBody(body[..length]));
        }
    });

    [Fact]
    public void What_follows_a_frame_inside_its_length_is_refused()
    {
        foreach (var frame in new FrameSamples(new Random(5)).All())
        {
            byte[] longer = [.. Encode(frame).AsSpan(FrameHeader.SizeBytes), 0];
            Assert.Throws<FormatException>(() => DecodeBody(longer));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(15)]
    [InlineData(31)]
    [InlineData(60)]
    [InlineData(255)]
    public void An_unknown_kind_is_refused(byte kind) => Assert.Throws<FormatException>(() => DecodeBody(new byte[] { kind, 0, 0, 0, 0 }));

    [Theory]
    [InlineData("", "10", 0)]
    [InlineData("01", "", 0)]
    [InlineData("10", "0F61", 0)]
    [InlineData("10", "21", 0)]
    [InlineData("10", "20", TableStore.KeyBytesMax)]
    public void A_piece_that_is_none_of_the_keys_history_is_refused(string from, string end, int more)
    {
        byte[] longer = [.. Convert.FromHexString(end), .. new byte[more]];
        var piece = new HistoryPiece(new HistoryPlace(Convert.FromHexString(from), 5), new HistoryPlace(longer, 5), new LogIndex(1), 2, 1);
        Assert.Throws<FormatException>(() => Decode(Encode(new HashWantedFrame(1, piece))));
    }

    [Fact]
    public void More_members_than_a_cluster_can_have_are_refused() => Assert.Throws<FormatException>(
        () => Decode(Encode(new DataDiffersFrame(1, [.. Enumerable.Range(1, 257).Select(node => new NodeId((ulong)node))]))));

    [Fact]
    [CheckTier]
    public void F02_what_one_place_lets_pass_the_next_takes()
    {
        var raft = new NodeTuning().RaftOf(new LutraNodeOptions());
        var transactionBytesMax = OptionTable.MaxRequestBytes.Bounds!.Max;
        Assert.True(transactionBytesMax < raft.EntryBytesMax);
        Assert.True(raft.EntryBytesMax + (2 * Entry.OverheadBytes) < FrameHeader.BodyBytesMax);
        Assert.True(raft.AppendBytesMax / Entry.OverheadBytes <= AppendCodec.EntriesMax);
        Assert.True(raft.InflightBytesMax <= new PeerOptions().QueueBytesMax);
        var largest = new Entry(new LogIndex(1), new Term(1), EntryKind.Command, new byte[raft.EntryBytesMax]);
        var frame = new RaftFrame(new AppendRequest(FrameSamples.From, FrameSamples.To, new Term(1), default, new[] { largest }, default, 1));
        Assert.Equal(FrameText.Of(frame), FrameText.Of(Decode(Encode(frame))));
    }

    [Fact]
    public void F02_a_frame_that_peers_would_refuse_is_not_sent_and_leaves_the_others_alone()
    {
        var writer = new ByteWriter();
        PeerFrameCodec.Write(writer, new RoomFrame(true));
        var before = writer.Length;
        Assert.Throws<InvalidOperationException>(() => PeerFrameCodec.Write(writer, new TransferChunkFrame(1, 0, 0, new byte[FrameHeader.BodyBytesMax])));
        Assert.Equal(before, writer.Length);
    }

    [Fact]
    public void The_hot_messages_are_written_without_allocating()
    {
        var writer = new ByteWriter(1 << 20);
        PeerFrame[] frames =
        [
            new RaftFrame(new FrameSamples(new Random(3)).Append()),
            new RaftFrame(new AppendAccepted(FrameSamples.From, FrameSamples.To, new Term(1), new LogIndex(1), 1)),
            new RaftFrame(new Heartbeat(FrameSamples.From, FrameSamples.To, new Term(1), new LogIndex(1), 1)),
        ];
        WriteAll();
        Assert.Equal(0, Allocations.Of(WriteAll));

        void WriteAll()
        {
            foreach (var frame in frames)
                PeerFrameCodec.Write(writer, frame);
        }
    }

    internal static byte[] Encode(PeerFrame frame)
    {
        var writer = new ByteWriter();
        PeerFrameCodec.Write(writer, frame);
        var bytes = writer.Written.ToArray();
        writer.Release();
        return bytes;
    }

    internal static PeerFrame Decode(byte[] frame)
    {
        var parser = new FrameParser { BodyBytesMax = FrameHeader.BodyBytesMax };
        ReadOnlySpan<byte> bytes = frame;
        Assert.True(parser.TryTake(ref bytes, out var body));
        Assert.True(bytes.IsEmpty);
        return DecodeBody(body);
    }

    internal static PeerFrame DecodeBody(ReadOnlyMemory<byte> body) =>
        PeerFrameCodec.Read((FrameKind)body.Span[0], new ByteReader(body[1..]), FrameSamples.From, FrameSamples.To);
}
