using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lutra.Extensions.Tests.Samples;

/// <summary>The web app in samples/Shop: three replicas as real processes.</summary>
public sealed class ShopTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-shop-").FullName;
    private readonly Dictionary<int, Process> replicas = [];
    private readonly string[] peers = Addresses(), clients = Addresses(), urls = [.. Addresses().Select(address => $"http://{address}")];
    private readonly HttpClient http = new() { Timeout = Patience };
    private string? native;

    public void Dispose()
    {
        foreach (var at in replicas.Keys.ToArray())
            Kill(at);
        http.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [CheckTier]
    public async Task Replicas_share_products_and_caches()
    {
        await StartAsync(size: 3, 0, 1, 2);
        await EventuallyAsync($"{urls[0]}/products", "revision", () => http.PutAsync($"{urls[0]}/products/otter?price=5", null));
        await EventuallyAsync($"{urls[2]}/products", """{"otter":{"price":5}}""");
        await OrderAsync(urls[0], "ann", "otter");
        await EventuallyAsync($"{urls[2]}/orders/ann", """["otter"]""");
        await EventuallyAsync($"{urls[2]}/orders", """["ann/otter"]""");
        await OrderAsync(urls[1], "ann", "beaver");
        await EventuallyAsync($"{urls[2]}/orders/ann", """["beaver","otter"]""");
        await EventuallyAsync($"{urls[2]}/orders", """["ann/beaver","ann/otter"]""");
    }

    [Fact]
    [CheckTier]
    public async Task A_bad_price_limit_reaches_no_replica_and_a_restart_survives_it()
    {
        await StartAsync(size: 3, 0, 1, 2);
        await using var client = PatientClient.Connect(clients[0]);
        await client.PutAsync("settings/Shop/MaxPrice", "50");
        await EventuallyAsync($"{urls[2]}/limit", "50");
        await client.PutAsync("settings/Shop/MaxPrice", "1,000");
        var failure = await Poll.ValueAsync(async () => await client.GetAsync("rollouts/shop/failure"), found => found is not null);
        Assert.Contains("Shop:MaxPrice", failure!.Text());

        Kill(2);
        replicas[2] = Process.Start(CommandOf(2, size: 3))!;
        await EventuallyAsync($"{urls[2]}/ready", "Degraded");
        await EventuallyAsync($"{urls[2]}/limit", "50");
    }

    [Fact]
    [FullTier]
    public async Task Replicas_go_on_when_one_is_killed()
    {
        await Replicas_share_products_and_caches();
        var report = await EventuallyAsync($"{urls[2]}/report", "2 orders");

        // The replica that reports is killed. Its restart ends its leadership, and a waiting replica takes over.
        var reporting = int.Parse(report[^1..], System.Globalization.CultureInfo.InvariantCulture) - 1;
        Kill(reporting);
        var other = (reporting + 1) % 3;
        await OrderAsync(urls[other], "cid", "otter");
        await EventuallyAsync($"{urls[other]}/orders/cid", """["otter"]""");
        await StartAsync(size: 3, reporting);
        await EventuallyAsync($"{urls[other]}/report", "3 orders");
    }

    [Fact]
    [FullTier]
    public async Task Orders_and_the_report_go_on_after_a_crawl_and_a_lone_replica_shows_its_products()
    {
        await Replicas_share_products_and_caches();
        var random = new Random(1);
        for (var order = 0; order < 25; order++)
            await OrderAsync(urls[0], "bob", random.GetHexString(4000));
        for (var visit = 0; visit < 600; visit++)
            await http.GetStringAsync($"{urls[visit % 3]}/orders?campaign={visit}");
        Kill(0);
        await OrderAsync(urls[1], "abe", "otter");
        await EventuallyAsync($"{urls[2]}/orders?campaign=599", """["abe/otter""");

        Kill(1);
        Kill(2);
        replicas[0] = Process.Start(CommandOf(0, size: 3))!;
        await EventuallyAsync($"{urls[0]}/products", """{"otter":{"price":5}}""");
        await StartAsync(size: 3, 1, 2);
        await EventuallyAsync($"{urls[0]}/report", "28 orders");
    }

    [Fact]
    [FullTier]
    public async Task The_app_is_published_with_NativeAOT_without_a_warning_and_works()
    {
        native = await NativeSample.PublishAsync("Shop", folder);
        await Replicas_go_on_when_one_is_killed();
    }

    [Fact]
    [CheckTier]
    public async Task A_replica_without_a_majority_listens_and_stops_cleanly()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        var command = CommandOf(0, size: 3);
        command.ArgumentList.Add("--Logging:LogLevel:Default=Information");
        command.RedirectStandardOutput = true;
        var replica = replicas[0] = Process.Start(command)!;
        while (await replica.StandardOutput.ReadLineAsync().WaitAsync(Patience) is { } line
            && !line.Contains("Application started", StringComparison.Ordinal))
        {
        }

        Assert.Equal("yes", await http.GetStringAsync($"{urls[0]}/alive"));
        replica.Signal(PosixSignal.SIGTERM);
        await replica.StandardOutput.ReadToEndAsync().WaitAsync(Patience);
        await replica.WaitForExitAsync();
        Assert.Equal(0, replica.ExitCode);
    }

    [Fact]
    [FullTier]
    public async Task The_app_grows_to_five_shrinks_to_three_and_replaces_a_lost_disk()
    {
        await StartAsync(size: 3, 0, 1, 2);
        await OrderAsync(urls[0], "ann", "otter");
        await StartAsync(size: 5, 3, 4);
        await RollAsync(size: 5);
        Kill(3);
        Kill(4);
        await VotersAsync(3, members: 5);
        await RollAsync(size: 3);

        Kill(0);
        Directory.Delete(Path.Combine(folder, "1"), recursive: true);
        await StartAsync(size: 3, 0);
        await VotersAsync(3, members: 3);
        Kill(1);
        await EventuallyAsync($"{urls[0]}/orders", """["ann/otter"]""");
    }

    [Theory]
    [CheckTier]
    [InlineData("--Lutra:PeerSecret=short", "PeerSecret")]
    [InlineData("--Lutra:Directory=file", "mkdir")]
    public async Task A_node_that_cannot_start_ends_the_app_with_a_message_and_exit_code_1(string setting, string told)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "file"), "");
        var command = CommandOf(0, size: 3);
        command.ArgumentList.Add(setting.Replace("=file", $"={folder}/file", StringComparison.Ordinal));
        command.RedirectStandardError = true;
        var replica = replicas[0] = Process.Start(command)!;
        Assert.Matches($"^The Lutra node failed: .*{told}.*$", await replica.StandardError.ReadToEndAsync().WaitAsync(Patience));
        await replica.WaitForExitAsync();
        Assert.Equal(1, replica.ExitCode);
    }

    [Theory]
    [CheckTier]
    [InlineData("ClientAddress")]
    [InlineData("PeerListenAddress")]
    public async Task A_busy_address_is_reported_without_a_stack_trace(string setting)
    {
        using var busy = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        busy.Start();
        var command = CommandOf(0, size: 3);
        command.ArgumentList.Add($"--Lutra:{setting}={busy.LocalEndpoint}");
        (command.RedirectStandardOutput, command.RedirectStandardError) = (true, true);
        var replica = replicas[0] = Process.Start(command)!;
        var said = await Task.WhenAll(replica.StandardOutput.ReadToEndAsync(), replica.StandardError.ReadToEndAsync()).WaitAsync(Patience);
        Assert.Contains("in use by another process", said[1], StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", string.Concat(said), StringComparison.Ordinal);
    }

    private static string[] Addresses() => [.. Enumerable.Range(0, 5).Select(_ => $"localhost:{LoopbackPorts.Next()}")];

    private ProcessStartInfo CommandOf(int at, int size)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "Shop.dll"), "--contentRoot", AppContext.BaseDirectory, "--urls", urls[at],
            "--Logging:LogLevel:Default=Warning",
            $"--Lutra:Label={at + 1}", $"--Lutra:Address={peers[at]}", $"--Lutra:ClientAddress={clients[at]}", $"--Lutra:Peers={string.Join(',', peers[..size])}",
            $"--Lutra:Directory={folder}", $"--Lutra:PeerSecret={Support.Replicas.Secret}", "--Lutra:QuotaBytes=16MiB",
        ];
        var command = native is null ? new ProcessStartInfo("dotnet", arguments) : new ProcessStartInfo(native, arguments[1..]);
        command.WorkingDirectory = folder;
        return command;
    }

    private async Task StartAsync(int size, params int[] started)
    {
        foreach (var at in started)
            replicas[at] = Process.Start(CommandOf(at, size))!;
        foreach (var at in started)
            await EventuallyAsync($"{urls[at]}/ready", "Healthy");
    }

    private void Kill(int at)
    {
        using var replica = replicas[at];
        replicas.Remove(at);
        replica.Kill();
        replica.WaitForExit();
    }

    private async Task RollAsync(int size)
    {
        for (var at = 0; at < 3; at++)
        {
            Kill(at);
            await StartAsync(size, at);
        }

        await VotersAsync(size, members: size);
    }

    private async Task VotersAsync(int voters, int members)
    {
        await using var client = PatientClient.Connect(clients[0]);
        await Poll.ValueAsync(CountAsync, counts => counts == (voters, members));

        async Task<(int Voters, int Members)> CountAsync()
        {
            var all = (await client.MembersAsync()).Members;
            return (all.Count(member => !member.IsLearner), all.Length);
        }
    }

    // An order in flight to the killed replica has an unknown outcome. It can be repeated, because it only sets a key.
    private Task<string> OrderAsync(string url, string customer, string product) =>
        EventuallyAsync($"{url}/orders", "revision", () => http.PutAsync($"{url}/orders/{customer}/{product}", null));

    private Task<string> EventuallyAsync(string url, string start) => EventuallyAsync(url, start, () => http.GetAsync(url));

    // Only the response shows that a replica is ready.
    private static async Task<string> EventuallyAsync(string url, string start, Func<Task<HttpResponseMessage>> ask)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromMilliseconds(200)))
        {
            string answer;
            try
            {
                using var response = await ask();
                answer = await response.Content.ReadAsStringAsync();
                if (answer.StartsWith(start, StringComparison.Ordinal))
                    return answer;
            }
            catch (HttpRequestException failure)
            {
                answer = failure.Message;
            }

            Assert.True(waited.Elapsed < Patience, $"{url} still answers '{answer}', not '{start}...'.");
        }
    }
}
