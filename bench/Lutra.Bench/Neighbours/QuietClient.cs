using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using Lutra.Protocol.Etcd;

namespace Lutra.Bench.Neighbours;

/// <summary>Holds a 5 s lease and a watch, and writes and reads one key, all on one gRPC connection. It never retries.</summary>
internal sealed class QuietClient(string endpoint, Action<string> fail) : IDisposable
{
    private const int TtlSeconds = 5;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly HttpClient http = Connections.To(endpoint, RequestTimeout);
    private readonly ByteString key = RequestBuilder.Bytes($"quiet/{endpoint}");
    private long writtenRevision;
    private long watchedRevision;

    /// <summary>Latencies, including those of failed requests.</summary>
    public List<TimeSpan> Puts { get; } = [];

    public List<TimeSpan> Gets { get; } = [];

    public async Task RunAsync(CancellationToken ended)
    {
        var lease = await Request.Grpc("Lease/LeaseGrant", new LeaseGrantRequest { TTL = TtlSeconds }).CallAsync(http, LeaseGrantResponse.Parser);
        using var unwatch = new CancellationTokenSource();
        var watching = TryAsync("watch", () => WatchAsync(lease.Header.Revision + 1, unwatch.Token), unwatch.Token);
        var renewing = RenewAsync(lease.ID, ended);
        while (!ended.IsCancellationRequested)
        {
            Puts.Add(await TryAsync("put", PutAsync, default));
            Gets.Add(await TryAsync("get", GetAsync, default));
            await Task.Delay(Pause, CancellationToken.None);
        }

        unwatch.CancelAfter(RequestTimeout);
        while (Volatile.Read(ref watchedRevision) < writtenRevision && !watching.IsCompleted)
            await Task.Delay(Pause, CancellationToken.None);
        await unwatch.CancelAsync();
        await Task.WhenAll(watching, renewing);
        if (watchedRevision < writtenRevision)
            fail($"the watch stopped at revision {watchedRevision} of {writtenRevision}");
    }

    public void Dispose() => http.Dispose();

    private async Task PutAsync() =>
        writtenRevision = (await Request.Grpc("KV/Put", new PutRequest { Key = key, Value = DataSet.All[0].Value }).CallAsync(http, PutResponse.Parser)).Header.Revision;

    private async Task GetAsync()
    {
        var read = await Request.Grpc("KV/Range", new RangeRequest { Key = key }).CallAsync(http, RangeResponse.Parser);
        if ((read.Kvs.FirstOrDefault()?.ModRevision ?? 0) < writtenRevision)
            fail($"a get missed the put at revision {writtenRevision}");
    }

    private async Task RenewAsync(long lease, CancellationToken ended)
    {
        var renewal = Request.Grpc("Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = lease });
        var isLost = false;
        while (!ended.IsCancellationRequested && !isLost)
        {
            await Task.Delay(TimeSpan.FromSeconds(TtlSeconds / 3.0), ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await TryAsync("renewal", async () => isLost = (await renewal.CallAsync(http, LeaseKeepAliveResponse.Parser)).TTL <= 0, default);
        }

        if (isLost)
            fail("the lease expired");
    }

    private async Task WatchAsync(long revision, CancellationToken ended)
    {
        using var response = await Request.Grpc("Watch/Watch", new WatchRequest { CreateRequest = new() { Key = key, StartRevision = revision } }).SendAsync(http, ended);
        var body = await response.Content.ReadAsStreamAsync(ended);
        var prefix = new byte[Request.GrpcPrefixBytes];
        for (var version = 1L; ;)
        {
            await body.ReadExactlyAsync(prefix, ended);
            var message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
            await body.ReadExactlyAsync(message, ended);
            var watched = WatchResponse.Parser.ParseFrom(message);
            if (watched.Canceled)
                throw new IOException($"It was canceled: {watched}");
            foreach (var change in watched.Events)
            {
                if (change.Kv.Version != version++)
                    throw new IOException($"Received version {change.Kv.Version} instead of {version - 1}.");
                Volatile.Write(ref watchedRevision, change.Kv.ModRevision);
            }
        }
    }

    private async Task<TimeSpan> TryAsync(string name, Func<Task> call, CancellationToken ended)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            await call();
        }
        catch (Exception failure) when (Connections.IsCallFailure(failure))
        {
            if (!ended.IsCancellationRequested)
                fail($"a {name} failed after {clock.Elapsed.TotalSeconds:0.0} s: {failure.Message}");
        }

        return clock.Elapsed;
    }
}
