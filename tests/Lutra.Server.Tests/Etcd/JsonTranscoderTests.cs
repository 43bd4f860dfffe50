using System.Buffers;
using System.Text;
using Google.Protobuf;
using Lutra.Server.Etcd.Gateway;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class JsonTranscoderTests
{
    private static readonly JsonFormatter Reference = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(100_000)]
    public void The_result_is_that_of_protobufs_formatter_wherever_the_input_is_split(int pieceBytes)
    {
        var large = new V3.KeyValue { Key = EtcdNode.Bytes("k"), Value = EtcdNode.Bytes(new string('v', 10_000)), Lease = -1 };
        IMessage[] messages =
        [
            new V3.PutResponse(),
            new V3.TxnResponse
            {
                Header = new() { ClusterId = ulong.MaxValue },
                Succeeded = true,
                Responses = { new V3.ResponseOp { ResponseTxn = new() { Header = new() } }, new V3.ResponseOp { ResponseRange = new() { Kvs = { large, large }, Count = 2 } } },
            },
            new V3.WatchResponse { WatchId = -1, Events = { new V3.Event { Type = V3.Event.Types.EventType.Delete, Kv = large } } },
            new V3.LeaseTimeToLiveResponse { Keys = { ByteString.Empty, EtcdNode.Bytes("ab"), ByteString.Empty } },
            new V3.HashResponse { Hash = uint.MaxValue },
        ];
        Assert.All(messages, message => Assert.Equal(Reference.Format(message).Replace(" ", "", StringComparison.Ordinal), Transcode(message, pieceBytes)));
        Assert.Equal(
            """{"users":["a \" b","c \\","","ö, d"]}""", Transcode(new V3.AuthUserListResponse { Users = { "a \" b", "c \\", "", "ö, d" } }, pieceBytes));
    }

    private static string Transcode(IMessage message, int pieceBytes)
    {
        var json = new ArrayBufferWriter<byte>();
        var transcoder = new JsonTranscoder(json);
        transcoder.Begin(message.Descriptor, message.CalculateSize());
        foreach (var piece in message.ToByteArray().Chunk(pieceBytes))
            transcoder.Write(piece);
        Assert.False(transcoder.IsWithinMessage);
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }
}
