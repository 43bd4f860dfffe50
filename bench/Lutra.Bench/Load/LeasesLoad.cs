using System.Diagnostics;
using System.Text;

namespace Lutra.Bench.Load;

/// <summary>
/// Lets 100,000 leases, each with a key, expire at the same moment on three nodes, and measures what that does to other writes. A change of
/// leader makes them expire together, because a new leader gives every lease its full time again.
/// </summary>
internal sealed class LeasesLoad(RealCluster cluster, int leases, int ttlSeconds, int perSecond)
{
    private const int Connections = 64;
    private const int Writers = 16;

    private readonly int[] ports = [.. cluster.Urls.Select(url => url.Port)];

    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (leases, ttl, perSecond) = (options.Number("leases", 100_000), options.Number("ttl", 120), options.Number("writes-per-second", 200));
        options.RefuseUnknown();
        try
        {
            await using var cluster = await Stores.Lutra(lutra, folder: null, nodes: 3).StartedAsync();
            await new LeasesLoad(cluster, leases, ttl, perSecond).RunAsync();
            return 0;
        }
        catch (InvalidOperationException wrong)
        {
            Console.Error.WriteLine(wrong.Message);
            return 1;
        }
    }

    private async Task RunAsync()
    {
        using var watcher = new SseWatcher("prefix=lease%2F", lags: null);
        await watcher.OpenAsync(ports[0]);
        await EachAsync("granted, each with a key", async (connection, number) =>
        {
            await connection.SendExpectingOkAsync("POST", "/leases", Encoding.ASCII.GetBytes($"{{\"ttl\":{ttlSeconds},\"id\":{number}}}"), "application/json");
            await connection.SendExpectingOkAsync("PUT", $"/key/lease%2F{number}?lease={number}", "x"u8.ToArray());
        });
        await EachAsync("kept alive", KeepAliveAsync);
        await EachAsync("kept alive again", KeepAliveAsync);
        await CheckCountAsync(leases, "Some expired although they were kept alive.");

        // The new leader gives every lease its full time from here on.
        var moved = Stopwatch.GetTimestamp();
        using (var connection = await HttpConnection.OpenAsync(ports[0]))
            await connection.SendExpectingOkAsync("POST", "/leader", "{}"u8.ToArray(), "application/json");

        var puts = new PacedPuts(
            ports, Writers, TimeSpan.FromSeconds((double)Writers / perSecond), (writer, at) => ($"/key/other%2F{writer}%2F{at % 1000}", PacedPuts.Now(100)));
        using var enough = new CancellationTokenSource();
        var running = puts.RunAsync(enough.Token);

        // The first third of the time warms the new leader up; the rest is the baseline.
        await Task.Delay(TimeSpan.FromSeconds(ttlSeconds / 3.0));
        var usual = puts.Latency = new Sample();
        await UntilAsync(left => left < leases, TimeSpan.FromSeconds(ttlSeconds + 60));
        puts.Latency = new Sample();
        var (lived, began) = (Stopwatch.GetElapsedTime(moved), Stopwatch.GetTimestamp());
        await UntilAsync(left => left == 0, TimeSpan.FromMinutes(5));
        var took = Stopwatch.GetElapsedTime(began);
        var during = puts.Latency;
        await enough.CancelAsync();
        await running;
        if (lived < TimeSpan.FromSeconds(ttlSeconds))
            throw new InvalidOperationException($"The first lease expired {lived.TotalSeconds:F1} s after the leader was elected, before its {ttlSeconds} s.");
        if (puts.Failed > 0)
            throw new InvalidOperationException($"{puts.Failed} puts failed.");
        Console.WriteLine($"the first expired {lived.TotalSeconds - ttlSeconds:F1} s after its time; all were deleted within {took.TotalSeconds:F1} s ({leases / took.TotalSeconds:F0}/s)");
        if (!await WaitForAsync(() => watcher.Count >= 2L * leases || watcher.Fault is not null) || watcher.Count != 2L * leases || watcher.Deletes != leases || watcher.Fault is not null)
            throw new InvalidOperationException($"A watch received {watcher.Count - watcher.Deletes} puts and {watcher.Deletes} deletes, not {leases} of each. {watcher.Fault}");
        Console.WriteLine($"a watch received {leases} puts and {leases} deletes, none missing, none twice");
        Console.WriteLine(
            $"puts, {perSecond}/s: before it median {usual.Median / 1000:F1} ms, p99 {usual.P99 / 1000:F1} ms ({usual.Count}); while they ended"
            + $" median {during.Median / 1000:F1} ms, p99 {during.P99 / 1000:F1} ms ({during.Count}); p99 {during.P99 / usual.P99:F2} times as long");
    }

    private async Task EachAsync(string what, Func<HttpConnection, int, Task> act)
    {
        var began = Stopwatch.GetTimestamp();
        var next = 0;
        await Task.WhenAll(Enumerable.Range(0, Connections).Select(at => Task.Run(async () =>
        {
            using var connection = await HttpConnection.OpenAsync(ports[at % ports.Length]);
            for (var number = Interlocked.Increment(ref next); number <= leases; number = Interlocked.Increment(ref next))
                await act(connection, number);
        })));
        var took = Stopwatch.GetElapsedTime(began);
        Console.WriteLine($"{leases} leases {what} in {took.TotalSeconds:F1} s ({leases / took.TotalSeconds:F0}/s)");
        if (took.TotalSeconds > ttlSeconds)
            throw new InvalidOperationException($"This machine is too slow for a time to live of {ttlSeconds} s: give a longer --ttl.");
    }

    private static Task KeepAliveAsync(HttpConnection connection, int number) => connection.SendExpectingOkAsync("POST", $"/leases/{number}/keepalive");

    private async Task CheckCountAsync(int wanted, string otherwise)
    {
        if ((await cluster.MetricsAsync())["lutra_leases"] is var left && left != wanted)
            throw new InvalidOperationException($"There are {left} leases, not {wanted}. {otherwise}");
    }

    private async Task UntilAsync(Predicate<double> holds, TimeSpan patience)
    {
        var began = Stopwatch.GetTimestamp();
        while (!holds((await cluster.MetricsAsync())["lutra_leases"]))
        {
            if (Stopwatch.GetElapsedTime(began) > patience)
                throw new InvalidOperationException($"The number of leases did not change as expected within {patience}.");
            await Task.Delay(50);
        }
    }

    private static async Task<bool> WaitForAsync(Func<bool> holds)
    {
        var began = Stopwatch.GetTimestamp();
        while (!holds() && Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(1))
            await Task.Delay(20);
        return holds();
    }
}
