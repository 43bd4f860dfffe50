namespace Lutra.Bench;

/// <summary>
/// Three nodes over REST compared with a bare Kestrel echo: the same load generator, body and number of connections, in turn.
/// </summary>
internal static class RestBench
{
    private const int Connections = 64;
    private const int BodyBytes = 256;
    private const int Rounds = 3;
    private static readonly TimeSpan For = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(string lutra)
    {
        var body = new byte[BodyBytes];
        Array.Fill(body, (byte)'v');
        var echoPort = LoopbackPorts.Next();
        using var echoServer = LutraProcess.Run(["dotnet", typeof(RestBench).Assembly.Location, "echo", $"{echoPort}"]);
        await using var cluster = await Stores.Lutra(lutra, folder: null, nodes: 3).StartedAsync();
        int[] ports = [.. cluster.Urls.Select(url => url.Port)];

        await HttpLoad.PutAsync([echoPort], Connections, body, TimeSpan.FromSeconds(3));
        await HttpLoad.PutAsync(ports, Connections, body, TimeSpan.FromSeconds(5));
        var ratios = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var echo = await HttpLoad.PutAsync([echoPort], Connections, body, For);
            var three = await HttpLoad.PutAsync(ports, Connections, body, For);
            ratios.Add(three.PerSecond / echo.PerSecond);
            Console.WriteLine(
                $"echo {echo.PerSecond,8:F0}/s median {echo.Latency.Median,6:F0} us"
                + $"   three nodes {three.PerSecond,8:F0}/s median {three.Latency.Median,6:F0} us"
                + $" p99 {three.Latency.P99,6:F0} us, {three.Failed} failed   ratio {ratios[^1]:F3}");
        }

        Console.WriteLine($"median ratio {ratios.Order().ElementAt(Rounds / 2):F3}   (limit 0.1, aim 0.15)");
        return 0;
    }
}
