using System.IO.Compression;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Node.Admission;
using Lutra.Server.Etcd;
using Lutra.Server.Etcd.Cluster;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Kv;
using Lutra.Server.Etcd.Watches;
using Lutra.Server.Etcd.Wire;
using Lutra.Server.Transport.Http2;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Fuzz.Targets;

/// <summary>
/// Requests of etcd clients: gRPC frames with the request of every method, plain, compressed, or in hostile frames. The bytes are the
/// method, the form, and a message or body. The hand-written reader must agree with protobuf, and what protobuf reads must be written as
/// bytes that read the same.
/// </summary>
internal sealed class EtcdRequestTarget : FuzzTarget
{
    // Small, so that the size of decompressed messages is bounded as strictly as everything else.
    private const int MessageBytesMax = 128 * 1024;
    private const int OperationsMax = 128;
    private const int CountedBytesMax = 4 * 1024;
    private const int MessagesMax = 50;
    private const int Forms = 8;

    private static readonly (MessageDescriptor Shape, Action<EtcdRequestTarget, ReadOnlyMemory<byte>> Read)[] methods =
    [
        (V3.RangeRequest.Descriptor, static (target, message) => target.Range(message)),
        (V3.PutRequest.Descriptor, static (target, message) => target.Put(message)),
        (V3.DeleteRangeRequest.Descriptor, static (target, message) => target.Delete(message)),
        (V3.TxnRequest.Descriptor, static (target, message) => target.Transaction(message)),
        (V3.CompactionRequest.Descriptor, static (target, message) =>
            target.Agree(
                V3.CompactionRequest.Parser, message, ProtoReader.FirstNumberOf(message),
                (revision, request) => revision == request.Revision)),
        (V3.LeaseKeepAliveRequest.Descriptor, static (target, message) =>
            target.Agree(
                V3.LeaseKeepAliveRequest.Parser, message, ProtoReader.FirstNumberOf(message), (lease, request) => lease == request.ID)),
        Generated(V3.WatchRequest.Parser, static request =>
        {
            if (request.CreateRequest is { } create)
                WatchCreation.Of(create);
        }),
        Generated(V3.MemberAddRequest.Parser, static request => PeerUrls.Parse(request.PeerURLs)),
        Generated(V3.MemberUpdateRequest.Parser, static request => PeerUrls.Parse(request.PeerURLs)),
        Generated(V3.LeaseGrantRequest.Parser), Generated(V3.LeaseRevokeRequest.Parser), Generated(V3.LeaseTimeToLiveRequest.Parser), Generated(V3.LeaseLeasesRequest.Parser),
        Generated(V3.MemberRemoveRequest.Parser), Generated(V3.MemberListRequest.Parser), Generated(V3.MemberPromoteRequest.Parser),
        Generated(V3.AlarmRequest.Parser), Generated(V3.StatusRequest.Parser), Generated(V3.DefragmentRequest.Parser), Generated(V3.HashRequest.Parser),
        Generated(V3.HashKVRequest.Parser), Generated(V3.SnapshotRequest.Parser), Generated(V3.MoveLeaderRequest.Parser), Generated(V3.DowngradeRequest.Parser),
        Generated(V3.AuthEnableRequest.Parser), Generated(V3.AuthDisableRequest.Parser), Generated(V3.AuthStatusRequest.Parser), Generated(V3.AuthenticateRequest.Parser),
        Generated(V3.AuthUserAddRequest.Parser), Generated(V3.AuthUserGetRequest.Parser), Generated(V3.AuthUserListRequest.Parser), Generated(V3.AuthUserDeleteRequest.Parser),
        Generated(V3.AuthUserChangePasswordRequest.Parser), Generated(V3.AuthUserGrantRoleRequest.Parser), Generated(V3.AuthUserRevokeRoleRequest.Parser),
        Generated(V3.AuthRoleAddRequest.Parser), Generated(V3.AuthRoleGetRequest.Parser), Generated(V3.AuthRoleListRequest.Parser), Generated(V3.AuthRoleDeleteRequest.Parser),
        Generated(V3.AuthRoleGrantPermissionRequest.Parser), Generated(V3.AuthRoleRevokePermissionRequest.Parser),
        Generated(V3.LockRequest.Parser), Generated(V3.UnlockRequest.Parser), Generated(V3.CampaignRequest.Parser), Generated(V3.ProclaimRequest.Parser),
        Generated(V3.LeaderRequest.Parser), Generated(V3.ResignRequest.Parser), Generated(V3.HealthCheckRequest.Parser), Generated(V3.ServerReflectionRequest.Parser),
    ];

    private readonly ClientAccounts accounts = new(new LutraNodeOptions());

    public override string Name => "etcd.request";

    public override byte[] Example(Random random)
    {
        var method = random.Next(4) == 0 ? random.Next(methods.Length) : random.Next(7);
        var form = random.Next(Forms);
        var message = new ProtoDraw(random).Message(methods[method].Shape).ToByteArray();
        byte[] rest = (form % 4) switch { 2 => Frame(Compressed(message), isCompressed: true), 3 => Frame(message, isCompressed: false), _ => message };
        return [(byte)method, (byte)form, .. rest];
    }

    public override void Parse(byte[] input)
    {
        if (input.Length < 2)
            return;
        var form = input[1] % Forms;
        var body = Bed(() => Body(input.AsSpan(2), form));
        using var requests = new GrpcMessageReader(
            body, accounts.Embedded, isGzip: form % 4 is 1 or 2, MessageBytesMax, counters: null, isShort: input[0] % 2 == 0);
        var read = methods[input[0] % methods.Length].Read;
        if (input[0] % 2 == 0)
        {
            var whole = requests.ReadOnlyMessageAsync(CancellationToken.None).AsTask();
            Require(whole.IsCompleted, "it waits for a body that has ended");
            whole.GetAwaiter().GetResult();
            read(this, requests.Message);
            return;
        }

        // The memory of one input is free when the next one is read.
        for (var count = 0; count < MessagesMax && Next(requests.ReadAsync(CancellationToken.None)); count++)
            read(this, requests.Message);
    }

    public override bool IsDeclared(Exception exception) => exception is GrpcException;

    private static (MessageDescriptor Shape, Action<EtcdRequestTarget, ReadOnlyMemory<byte>> Read) Generated<T>(MessageParser<T> parser, Action<T>? then = null)
        where T : IMessage<T>, new()
    {
        return (new T().Descriptor, Read);

        void Read(EtcdRequestTarget target, ReadOnlyMemory<byte> message)
        {
            // Google.Protobuf creates an object for each repetition of a nested message and drops the one before, at worst 170 times the
            // input. That is little for a small message, and the size of large ones is limited before.
            var request = message.Length <= CountedBytesMax ? ProtoMethod.Parse(parser, message) : target.Bed(() => ProtoMethod.Parse(parser, message));
            Require(target.Bed(() => parser.ParseFrom(request.ToByteArray()).Equals(request)), "a message that was read is written as another");
            then?.Invoke(request);
        }
    }

    private void Range(ReadOnlyMemory<byte> message)
    {
        var range = RangeProto.Read(message, out var isSerializable);
        Agree(V3.RangeRequest.Parser, message, range, (read, request) =>
            request.Key.Span.SequenceEqual(read.Range.From.Span) && request.Serializable == isSerializable && request.KeysOnly == read.KeysOnly
            && request.CountOnly == read.CountOnly && Math.Max(request.Limit, 0) == read.Limit && Math.Max(request.Revision, 0) == read.Revision.Value);
        KvValidation.Check(range);
    }

    private void Put(ReadOnlyMemory<byte> message)
    {
        var put = PutProto.Read(message);
        Agree(V3.PutRequest.Parser, message, put, (read, request) =>
            request.Key.Span.SequenceEqual(read.Key.Span) && request.Value.Span.SequenceEqual(read.Value.Span) && request.Lease == read.Lease
            && request.PrevKv == read.ReturnPrevious && request.IgnoreValue == read.IgnoreValue && request.IgnoreLease == read.IgnoreLease);
        KvValidation.Check(put);
    }

    private void Delete(ReadOnlyMemory<byte> message)
    {
        var delete = DeleteProto.Read(message);
        Agree(V3.DeleteRangeRequest.Parser, message, delete, (read, request) =>
            request.Key.Span.SequenceEqual(read.Range.From.Span) && request.PrevKv == read.ReturnPrevious);
        KvValidation.Check(delete);
    }

    private void Transaction(ReadOnlyMemory<byte> message)
    {
        var transaction = TxnProto.Read(message, OperationsMax, out _);
        Agree(V3.TxnRequest.Parser, message, transaction, (read, request) =>
            Read(request.Compare.Count) == read.Compares.Length && Read(request.Success.Count) == read.Then.Length && Read(request.Failure.Count) == read.Else.Length);
        KvValidation.Check(transaction, OperationsMax);

        // One more than allowed.
        static int Read(int count) => Math.Min(count, LutraLimits.TransactionOperationsMax + 1);
    }

    /// <summary>
    /// The hand-written reader must agree with protobuf wherever protobuf accepts the message, except that it allows less nesting.
    /// </summary>
    private void Agree<TRead, TRequest>(MessageParser<TRequest> parser, ReadOnlyMemory<byte> message, TRead read, Func<TRead, TRequest, bool> holds)
        where TRequest : IMessage<TRequest> => Require(
        Bed(() =>
        {
            try
            {
                return holds(read, parser.ParseFrom(message.Span));
            }
            catch (InvalidProtocolBufferException)
            {
                return typeof(TRequest) == typeof(V3.TxnRequest);
            }
        }),
        $"a {typeof(TRequest).Name} is read as another than protobuf reads");

    private static bool Next(ValueTask<bool> read)
    {
        Require(read.IsCompleted, "it waits for a body that has ended");
        return read.Result;
    }

    private static CompleteBody Body(ReadOnlySpan<byte> rest, int form)
    {
        var bytes = (form % 4) switch { 0 => Frame(rest, isCompressed: false), 1 => Frame(Compressed(rest), isCompressed: true), _ => rest.ToArray() };
        return new CompleteBody(bytes, pieceBytes: form < 4 ? int.MaxValue : 16);
    }

    private static byte[] Compressed(ReadOnlySpan<byte> message)
    {
        using var target = new MemoryStream();
        using (var gzip = new GZipStream(target, CompressionLevel.Fastest))
            gzip.Write(message);
        return target.ToArray();
    }

    private static byte[] Frame(ReadOnlySpan<byte> message, bool isCompressed)
    {
        var frame = new byte[5 + message.Length];
        frame[0] = isCompressed ? (byte)1 : (byte)0;
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame.AsSpan(5));
        return frame;
    }

    private sealed class CompleteBody(ReadOnlyMemory<byte> rest, int pieceBytes) : IRequestBody
    {
        public CancellationToken ConnectionStalled => CancellationToken.None;

        public ValueTask<int> WaitAsync(int bytes, CancellationToken cancellationToken) => new(Math.Min(rest.Length, Math.Max(bytes, pieceBytes)));

        public void Read(Span<byte> target)
        {
            rest.Span[..target.Length].CopyTo(target);
            rest = rest[target.Length..];
        }

        public void Expect(int bytes)
        {
        }

        public void StopWaiting() => throw new InvalidOperationException("Nobody waits for memory.");
    }
}
