using Google.Protobuf;
using Lutra.Protocol.Etcd;

namespace Lutra.Bench.Neighbours;

/// <summary>Builds the requests of one caller for one API. A key that ends with a slash stands for that prefix.</summary>
/// <param name="Lease">An unused lease id.</param>
/// <param name="OldRevision">A past revision that is not compacted.</param>
internal sealed record RequestBuilder(Api Api, DataSet Data, int Batch, long Lease, long OldRevision)
{
    public string StoredKey => $"{Data.Stored}{Batch}/0";

    public string ScratchBatch => $"{Data.Scratch}{Batch}/";

    public string ScratchKey => $"{ScratchBatch}0";

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>A method that REST lacks goes to the gateway, and one that the gateway lacks goes to gRPC.</summary>
    public Request Call(string grpc, string? gateway, IMessage message, string? rest = null) =>
        Api == Api.Rest && rest is not null ? Request.Rest(rest)
        : Api != Api.Grpc && gateway is not null ? Request.Gateway(gateway, message)
        : Request.Grpc(grpc, message);

    public Request Range(string key, RangeRequest options, string query = "limit=0") =>
        Call("KV/Range", "kv/range", RangeOf(key, options), IsPrefix(key) ? $"GET /keys?prefix={key}&{query}" : $"GET /key/{key}");

    public Request RangeStream(string prefix) => Call("KV/RangeStream", null, RangeOf(prefix, new()));

    public Request Put(bool previous = false) => Call(
        "KV/Put", "kv/put", new PutRequest { Key = Bytes(ScratchKey), Value = Data.Value, PrevKv = previous },
        $$"""PUT /key/{{ScratchKey}}{{(previous ? "?return_previous" : "")}} {"value":"{{Data.Value.ToStringUtf8()}}"}""");

    public Request PutBatch(string prefix, long lease = 0) => Txn([.. Enumerable.Range(0, Data.KeysPerBatch).Select(at => PutOp($"{prefix}{at}", lease))]);

    public Request Delete(string prefix) => Call(
        "KV/DeleteRange", "kv/deleterange", new DeleteRangeRequest { Key = Bytes(prefix), RangeEnd = EndOf(prefix), PrevKv = true },
        $$$"""POST /txn {"then":[{"delete":{"prefix":"{{{prefix}}}","return_previous":true}}]}""");

    /// <param name="compared">Keys that must all exist.</param>
    public Request Txn((RequestOp Etcd, string Json)[] operations, string? compared = null)
    {
        var txn = new TxnRequest { Success = { operations.Select(operation => operation.Etcd) } };
        if (compared is not null)
            txn.Compare.Add(new Protocol.Etcd.Compare { Key = Bytes(compared), RangeEnd = EndOf(compared), Result = Protocol.Etcd.Compare.Types.CompareResult.Greater, Version = 0 });
        var compare = compared is null ? "" : $$"""{{{Selector(compared)}},"is":">","version":0}""";
        return Call("KV/Txn", "kv/txn", txn, $$"""POST /txn {"compare":[{{compare}}],"then":[{{string.Join(',', operations.Select(operation => operation.Json))}}]}""");
    }

    public static (RequestOp, string) GetOp(string key) => (new() { RequestRange = RangeOf(key, new()) }, $$"""{"get":{ {{Selector(key)}} } }""");

    public (RequestOp, string) PutOp(string key, long lease = 0) => (
        new() { RequestPut = new() { Key = Bytes(key), Value = Data.Value, Lease = lease } },
        $$"""{"put":{"key":"{{key}}","value":"{{Data.Value.ToStringUtf8()}}"{{(lease == 0 ? "" : $",\"lease\":{lease}")}} } }""");

    public Request Watch(string prefix, long revision = 0) => Call(
        "Watch/Watch", "watch", new WatchRequest { CreateRequest = new() { Key = Bytes(prefix), RangeEnd = EndOf(prefix), StartRevision = revision, PrevKv = true } },
        $"GET /watch?prefix={prefix}&previous{(revision == 0 ? "" : $"&revision={revision}")}");

    public Request Grant(long lease, long ttl) =>
        Call("Lease/LeaseGrant", "lease/grant", new LeaseGrantRequest { ID = lease, TTL = ttl }, $$"""POST /leases {"ttl":{{ttl}}{{(lease == 0 ? "" : $",\"id\":{lease}")}} }""");

    public Request Revoke() => Call("Lease/LeaseRevoke", "lease/revoke", new LeaseRevokeRequest { ID = Lease }, $"DELETE /leases/{Lease}");

    private static bool IsPrefix(string key) => key.EndsWith('/');

    private static ByteString EndOf(string key) => IsPrefix(key) ? Bytes($"{key[..^1]}0") : ByteString.Empty;

    private static string Selector(string key) => $"\"{(IsPrefix(key) ? "prefix" : "key")}\":\"{key}\"";

    private static RangeRequest RangeOf(string key, RangeRequest options) => new(options) { Key = Bytes(key), RangeEnd = EndOf(key) };
}
