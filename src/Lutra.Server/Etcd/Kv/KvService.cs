using Lutra.Keyspace.Commands;
using Lutra.Node.Admission;
using Lutra.Node.Api.Results;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>
/// <c>etcdserverpb.KV</c>. These are the hot methods, so they parse requests in the receive buffer and write replies directly into the send
/// buffer.
/// </summary>
internal static class KvService
{
    private const string Service = "/etcdserverpb.KV/";

    public static IEnumerable<EtcdMethod> Methods =>
    [
        new SingleRequestMethod(Service + "Range", RangeAsync) { Access = RequiredAccess.Keys, HasKey = true, AllowedOnLearner = true },
        new SingleRequestMethod(Service + "RangeStream", StreamRangeAsync) { Access = RequiredAccess.Keys, HasKey = true, IsLongRunning = true },
        new SingleRequestMethod(Service + "Put", PutAsync) { Access = RequiredAccess.Keys, HasKey = true, Writes = true, BeginsAtOnce = true },
        new SingleRequestMethod(Service + "DeleteRange", DeleteAsync) { Access = RequiredAccess.Keys, HasKey = true, Writes = true, BeginsAtOnce = true },
        new SingleRequestMethod(Service + "Txn", TransactAsync) { Access = RequiredAccess.Keys, HasKey = true, Writes = true, BeginsAtOnce = true },
        new SingleRequestMethod(Service + "Compact", CompactAsync) { Access = RequiredAccess.Root, Writes = true },
    ];

    private static ValueTask RangeAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        var range = RangeProto.Read(request, out var isSerializable);
        call.Count(range.Range);
        KvValidation.Check(range);
        if (!isSerializable && call.Standing.Role == NodeRole.Learner)
            throw call.NotSupportedForLearner;
        return RunAsync(call, range, OptionsFor(isSerializable));
    }

    private static async ValueTask StreamRangeAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        var range = RangeProto.Read(request, out var isSerializable);
        call.Count(range.Range);
        KvValidation.Check(range);
        if (range.Sort != SortTarget.Key || range.Descending)
            throw new GrpcException(GrpcStatusCode.Unimplemented, "etcdserver: RangeStream supports only ascending key order");
        using var reader = await call.Node.RunAsync(range, OptionsFor(isSerializable), default, call.Cancellation);
        call.ReleaseRequest();
        using var sender = new ResultSender(reader, new RangeStreamFormat(call.Reply, call.HeaderAt(reader.Result.Revision)), call.Client, call.Cancellation);
        await sender.SendAsync();
    }

    private static ValueTask PutAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        var put = PutProto.Read(request);
        call.Count(KeyRange.Single(put.Key));
        KvValidation.Check(put);

        // etcd limits the whole request. Lutra's client expects the limit of a value, as over REST; the key has its own.
        CheckSize(call, call.IsLutraClient ? put.Value.Length : request.Length);
        return put.ReturnPrevious ? RunAsync(call, put) : WriteAsync(call, put);
    }

    private static async ValueTask WriteAsync(EtcdCall call, PutOperation put)
    {
        var options = call.WriteOptions;
        SendHeader(call, await call.Node.WriteAsync(put, options, EndOf(call, put, options)));
    }

    private static ValueTask DeleteAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        var delete = DeleteProto.Read(request);
        call.Count(delete.Range);
        KvValidation.Check(delete);
        CheckSize(call, request.Length);
        return RunAsync(call, delete);
    }

    private static ValueTask TransactAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        var (sizeBytesMax, operationsMax) = (call.Api.Options.RequestSizeBytesMax, call.Api.Options.TransactionOperationsMax);
        var transaction = TxnProto.Read(request, operationsMax, out var isSerializable);
        call.Count(LoadKind.FirstRangeOf(transaction));
        KvValidation.Check(transaction, operationsMax);

        // etcd reports a duplicate key before an excessive size. If the size is fine, the store finds the duplicate.
        if (request.Length > sizeBytesMax && OperationRules.Check(transaction, operationsMax) is { Error: LutraError.InvalidArgument })
            throw new GrpcException(EtcdErrors.DuplicateKey);
        CheckSize(call, request.Length);
        return RunAsync(call, transaction, OptionsFor(isSerializable));
    }

    // The field physical is ignored: compacted revisions are refused at once, and merges remove their data later.
    private static async ValueTask CompactAsync(EtcdCall call, ReadOnlyMemory<byte> request) =>
        SendHeader(call, await call.Node.CompactAsync(new Revision(ProtoReader.FirstNumberOf(request)), call.Cancellation));

    private static ValueTask RunAsync(EtcdCall call, Operation operation, ReadOptions read = default)
    {
        var options = operation is RangeOperation ? default : call.WriteOptions;
        return SendAsync(call, call.Node.RunAsync(operation, read, options, EndOf(call, operation, options)));
    }

    private static CancellationToken EndOf(EtcdCall call, Operation operation, WriteOptions options) =>
        operation is not RangeOperation && WriteWindow.Limits(call.Client, operation, options) ? call.Cancellation : call.Deadline;

    // An async method keeps its arguments alive, so none that waits for the client may take the request.
    private static async ValueTask SendAsync(EtcdCall call, ValueTask<ResultReader> running)
    {
        using var reader = await running;
        call.ReleaseRequest();
        using var sender = new ResultSender(reader, new KvResponseFormat(call.Reply, call.HeaderAt(reader.Result.Revision)), call.Client, call.Aborted);
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    private static void SendHeader(EtcdCall call, OperationResult result)
    {
        var header = call.HeaderAt(result.Revision);
        var target = new ProtoWriter(call.Reply.Begin(header.SizeBytes));
        header.Write(ref target);
        target.End();
    }

    private static ReadOptions OptionsFor(bool isSerializable) => new(isSerializable ? Consistency.Local : Consistency.Linearizable);

    private static void CheckSize(EtcdCall call, int sizeBytes)
    {
        if (sizeBytes > call.Api.Options.RequestSizeBytesMax)
            throw new GrpcException(EtcdErrors.RequestTooLarge);
    }
}
