using System.Diagnostics;

namespace Lutra.Acceptance;

/// <summary>Small runs of <c>bench/run watchers</c> and <c>bench/run leases</c>, which fail if any event is missing, repeated or out of order.</summary>
public sealed class LoadTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Theory]
    [InlineData("over SSE, each on a connection of its own", 1)]
    [InlineData("over gRPC, 20 on each call, the calls on 1 connection", 2, "--grpc-calls", "10")]
    public async Task Watches_receive_every_event_and_slow_ones_do_not_delay_others(string how, int slow, params string[] more)
    {
        var output = await RunAsync(
            "watchers", ["--watchers", "200", "--seconds", "2", "--writes-per-second", "50", "--big-writes", "160", "--settle-seconds", "0", .. more]);
        Assert.Contains($"200 watchers {how}, open", output, StringComparison.Ordinal);
        Assert.Contains($"({slow} behind)", output, StringComparison.Ordinal);
        Assert.Contains("received all 160, in order, none missing, none twice", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leases_expire_together_and_none_too_early()
    {
        var output = await RunAsync("leases", "--leases", "2000", "--ttl", "20");
        Assert.Contains("received 2000 puts and 2000 deletes, none missing, none twice", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_refuses_connections_before_it_runs_out_of_files_and_serves_on()
    {
        Tools.Require("prlimit");
        var port = LoopbackPorts.Next();
        var folder = Directory.CreateTempSubdirectory("lutra-files-");
        try
        {
            using var node = LutraProcess.Under(["prlimit", "--nofile=600"], "serve", $"--addr=localhost:{port}", $"--dir={folder.FullName}");
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://localhost:{port}") };
            await UntilServedAsync(client, node);

            // More connections than the limit of open files allows.
            var watches = await Task.WhenAll(Enumerable.Range(0, 700).Select(_ => WatchAsync(client)));
            Assert.InRange(watches.Count(watch => watch is not null), 50, 110);
            Assert.False(node.HasExited, node.Output);
            foreach (var watch in watches)
                watch?.Dispose();
            await UntilServedAsync(client, node);
            Assert.DoesNotContain("Exception", node.Output, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Null: refused.</summary>
    private static async Task<HttpResponseMessage?> WatchAsync(HttpClient client)
    {
        try
        {
            return await client.GetAsync("/watch", HttpCompletionOption.ResponseHeadersRead);
        }
        catch (Exception refused) when (refused is HttpRequestException or System.Net.Sockets.SocketException)
        {
            // HttpClient does not wrap the error of a connection that is reset just after it was accepted.
            return null;
        }
    }

    private static async Task UntilServedAsync(HttpClient client, LutraProcess node)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                using var answer = await client.PutAsync("/key/a", new ByteArrayContent("{\"value\":\"x\"}"u8.ToArray()));
                if (answer.IsSuccessStatusCode)
                    return;
            }
            catch (HttpRequestException) when (!node.HasExited)
            {
                // It does not listen yet, or has not closed the earlier connections.
            }

            Assert.True(Stopwatch.GetElapsedTime(began) < Patience, node.Output);
            await Task.Delay(20);
        }
    }

    private static async Task<string> RunAsync(string name, params string[] options)
    {
        string[] words = [Path.Combine(AppContext.BaseDirectory, "Lutra.Bench.dll"), name, LutraProcess.Program[^1], .. options];

        // With more memory, the queues of the slow watches would hold all the large writes.
        using var load = LutraProcess.Run(["env", "LUTRA_REQUEST_TIMEOUT=60000", "LUTRA_MEMORY_LIMIT=512MiB", "dotnet", .. words]);
        await load.ExitedAsync(Patience);
        Assert.True(load.ExitCode == 0, load.Output);
        return load.Output;
    }
}
