using System.Text;
using Google.Protobuf;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>A real node behind a real server, and a client of etcd's API.</summary>
public sealed class EtcdNode : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-etcd-tests-").FullName;
    private ServedNode? served;
    private GrpcClient? client;
    private int names;

    internal static TimeSpan ProgressInterval => TimeSpan.FromMilliseconds(100);

    internal ServedNode Served => served!;

    internal GrpcClient Client => client!;

    /// <summary>The paths of all methods that are served.</summary>
    internal IEnumerable<string> Methods => new EtcdApi(Node, new Authenticator(new()), new(), hasTls: false, default).Methods.Keys;

    internal LutraNode Node => Served.Node;

    public async ValueTask InitializeAsync()
    {
        served = new ServedNode(etcd: new EtcdFaceOptions { WatchProgressInterval = ProgressInterval });
        await served.StartAsync(folder);
        await served.Node.WaitUntilReadyAsync();
        client = new GrpcClient(served.Address);
    }

    public async ValueTask DisposeAsync()
    {
        client?.Dispose();
        if (served is not null)
            await served.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>A new name with a trailing slash.</summary>
    internal string Name() => $"test{Interlocked.Increment(ref names)}/";

    internal Task<V3.PutResponse> PutAsync(string key, string value, long lease = 0) =>
        Client.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = lease });

    internal Task<V3.DeleteRangeResponse> DeleteAsync(string key) =>
        Client.CallAsync<V3.DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", new V3.DeleteRangeRequest { Key = Bytes(key) });

    internal Task<V3.RangeResponse> RangeAsync(V3.RangeRequest request) => Client.CallAsync<V3.RangeResponse>("/etcdserverpb.KV/Range", request);

    internal async Task RefusedAsync(string path, IMessage request, int status, string message)
    {
        var end = await Client.TryAsync(path, request);
        Assert.Equal((status, message), (end.Status, end.Message));
    }

    internal static ByteString Bytes(string text) => ByteString.CopyFrom(text, Encoding.UTF8);

    /// <summary>The end of the range of all keys with a prefix that ends with a slash.</summary>
    internal static ByteString End(string prefix) => Bytes(prefix[..^1] + (char)('/' + 1));
}
