namespace Lutra.Bench;

/// <summary>Memory and CPU of an idle node.</summary>
internal static class IdleBench
{
    // By then the JIT compiler has recompiled what the start used, and the node has collected its garbage as idle.
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan For = TimeSpan.FromSeconds(20);

    public static async Task<int> RunAsync(string lutra)
    {
        await using var cluster = await Stores.Lutra(lutra, folder: null, nodes: 3).StartedAsync();
        await Task.Delay(Settle);
        var before = cluster.Processes.Select(node => node.Usage.TotalProcessorTime).ToArray();
        await Task.Delay(For);
        foreach (var (at, usage) in cluster.Processes.Select(node => node.Usage).Index())
        {
            var share = (usage.TotalProcessorTime - before[at]) / For;
            Console.WriteLine($"node {at + 1}: {usage.WorkingSet64 >> 20} MiB resident (limit: 90), "
                + $"{cluster.Process(at).AnonymousBytes >> 20} MiB anonymous, {share:P2} of a core (limit: 1%)");
        }

        return 0;
    }
}
