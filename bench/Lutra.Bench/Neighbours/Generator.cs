using System.Diagnostics;
using Lutra.Protocol.Etcd;

namespace Lutra.Bench.Neighbours;

/// <summary>Runs the neighbours. It has its own process, so that its thread pool and garbage collector do not delay the quiet clients.</summary>
internal sealed class Generator(string[] endpoints, NoiseOptions options)
{
    private static readonly TimeSpan CompactionInterval = TimeSpan.FromSeconds(10);

    private long oldRevision;

    /// <summary>Writes the data sets.</summary>
    public static async Task FillAsync(string endpoint)
    {
        using var http = Connections.To(endpoint, TimeSpan.FromMinutes(1));
        foreach (var data in DataSet.All)
        {
            var builder = new RequestBuilder(Api.Grpc, data, 0, 0, 0);
            await builder.Grant(data.Lease, 1_000_000).CallAsync(http, LeaseGrantResponse.Parser);
            await Parallel.ForAsync(0, data.Batches, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (batch, _) =>
                await builder.PutBatch($"{data.Stored}{batch}/", data.Lease).CallAsync(http, TxnResponse.Parser));
        }
    }

    /// <summary>Sends every workload once over every API, because a malformed request would pass for a refused one later.</summary>
    public static async Task ValidateAsync(string endpoint)
    {
        using var http = Connections.To(endpoint, TimeSpan.FromMinutes(1));
        var lease = 1L << 30;
        foreach (var (workload, api) in Workload.All.SelectMany(workload => Enum.GetValues<Api>().Select(api => (workload, api))))
        {
            var builder = new RequestBuilder(api, DataSet.All[1], 0, lease++, 1);
            foreach (var request in workload.Requests(builder))
            {
                var sending = request.SendAsync(http, default);
                while (workload.Events is { } events && !sending.IsCompleted)
                {
                    foreach (var write in events(builder))
                        (await write.SendAsync(http, default)).Dispose();
                }

                using var response = await sending;
                try
                {
                    Request.Check(response);
                }
                catch (HttpRequestException refused)
                {
                    throw new InvalidOperationException($"{workload.Name} over {api} was refused: {await response.Content.ReadAsStringAsync()}", refused);
                }
            }
        }
    }

    /// <summary>Reports each neighbour on standard error when it has ended.</summary>
    public async Task<int> RunAsync()
    {
        using var http = Connections.To(endpoints[0], CompactionInterval);
        oldRevision = await RevisionAsync(http);
        using var end = new CancellationTokenSource(options.Duration);
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(options.Neighbours.Select(async neighbour =>
        {
            await Task.Delay(neighbour.Start);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(end.Token);
            ended.CancelAfter(neighbour.Duration);
            var (succeeded, failed) = await new NeighbourRun(neighbour, new Uri($"http://{endpoints[neighbour.Node]}").Port, Volatile.Read(ref oldRevision), ended.Token).RunAsync();
            await Console.Error.WriteLineAsync($"{clock.Elapsed.TotalSeconds,7:0.0} s: {neighbour}: {succeeded} completed, {failed} failed");
        }).Append(CompactAsync(http, end.Token)));
        return 0;
    }

    private static async Task<long> RevisionAsync(HttpClient http) =>
        (await Request.Grpc("Maintenance/Status", new StatusRequest()).CallAsync(http, StatusResponse.Parser)).Header.Revision;

    private async Task CompactAsync(HttpClient http, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                var revision = await RevisionAsync(http);
                await Task.Delay(CompactionInterval, ended);
                Volatile.Write(ref oldRevision, revision + 1);
                await Request.Grpc("KV/Compact", new CompactionRequest { Revision = revision }).CallAsync(http, CompactionResponse.Parser);
            }
            catch (Exception failure) when (Connections.IsCallFailure(failure))
            {
                await Task.Delay(CompactionInterval / 10, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
