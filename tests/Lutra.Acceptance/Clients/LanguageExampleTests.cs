using System.Globalization;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Clients;

/// <summary>The programs of docs/using/languages.md, which increment and watch one counter together.</summary>
public sealed class LanguageExampleTests : IDisposable
{
    private const string Gson = "/usr/share/java/gson.jar";
    internal const string Incremented = "incremented: ";
    internal const string Watched = "watch: put demo/counter ";
    private const string Reset = "watch: reset";

    private readonly List<LutraProcess> examples = [];

    public void Dispose() => examples.ForEach(example => example.Dispose());

    [Fact]
    public async Task No_increment_or_event_is_lost_or_repeated_while_nodes_fail()
    {
        var commands = Commands();
        await using var cluster = await LinkedCluster.StartAsync(3);
        var endpoints = string.Join(',', cluster.All.Select(node => $"http://{cluster.PeerAddress(node)}"));

        cluster.Kill(0);
        examples.AddRange(commands.Select(command => LutraProcess.Run(["env", $"LUTRA_ENDPOINTS={endpoints}", .. command])));
        await AllPrintAsync("get: hello");
        await AllProceedAsync();
        await RestartAsync(cluster, 0);

        // Every node is killed once, so each example loses the one that it uses.
        await KillAndRestartAsync(cluster, 1);
        await KillAndRestartAsync(cluster, 2);

        // The REST examples have now moved to the first node.
        cluster.Process(0).Pause();
        await AllProceedAsync();
        await KillAndRestartAsync(cluster, 0);
        await KillAndRestartAsync(cluster, await cluster.LeaderAsync());

        // A kill seldom falls between a commit and its response. Broken responses make unknown outcomes frequent.
        SetResponses(cluster, new LinkState { Breaking = 0.15 });
        await AllProceedAsync(increments: 15);

        // The watches miss changes that are then compacted.
        SetResponses(cluster, new LinkState { IsCut = true });
        await cluster.Client.PutAsync("demo/missed", "first");
        await cluster.Client.CompactAsync((await cluster.Client.PutAsync("demo/missed", "second")).Revision);
        SetResponses(cluster, LinkState.Clear);
        await AllPrintAsync("watch: put demo/missed second");
        await AllProceedAsync();

        await AssertEachValueHasOneWriterAsync();
        Assert.All(examples, AssertWatchedEachValueOnce);
    }

    [Fact]
    [FullTier]
    public async Task The_examples_leave_a_node_that_is_cut_off()
    {
        var commands = Commands();
        await using var cluster = await LinkedCluster.StartAsync(3);
        examples.AddRange(commands.Select(command => LutraProcess.Run(["env", $"LUTRA_ENDPOINTS={cluster.Endpoints}", .. command])));
        await AllProceedAsync();

        cluster.Weather.Partition((listener, speaker) => listener != 0 && speaker != 0);
        await AllProceedAsync(increments: 10);
        await AssertEachValueHasOneWriterAsync();
    }

    internal static void RequireTools()
    {
        Tools.Require("node");
        Tools.Require("javac");
        if (!File.Exists(Gson))
            Tools.Missing("libgoogle-gson-java is not installed", "gson");
        if (Tool.Run("/usr/bin/python3", "-c", "import requests").ExitCode != 0)
            Tools.Missing("python3-requests is not installed", "requests");
    }

    private static string[][] Commands()
    {
        RequireTools();
        var folder = Path.Combine(Repository.Root(), "samples", "languages");
        return
        [
            ["/usr/bin/python3", $"{folder}/counter.py"],
            [GoProgram.Build($"{folder}/counter.go", "go-counter")],
            ["node", $"{folder}/counter.mjs"],
            ["java", "-cp", Gson, $"{folder}/Counter.java"],
        ];
    }

    private static void SetResponses(LinkedCluster cluster, LinkState state)
    {
        foreach (var node in cluster.All)
            cluster.Weather[node, cluster.Weather.Clients] = state;
    }

    private static Task RestartAsync(LinkedCluster cluster, int node)
    {
        cluster.Start(node);
        return cluster.ReadyAsync(node);
    }

    internal static int[] Numbers(string output, string prefix) =>
    [
        .. from line in output.Split('\n')
           where line.StartsWith(prefix, StringComparison.Ordinal)
           select int.Parse(line.AsSpan(prefix.Length), CultureInfo.InvariantCulture),
    ];

    private static void AssertWatchedEachValueOnce(LutraProcess example)
    {
        // Only the start and the compaction reset a watch. A node that has yet to apply the compaction can still resume it.
        var parts = example.StandardOutput.Split(Reset)[1..];
        Assert.Equal(parts[0].Contains("demo/missed second", StringComparison.Ordinal) ? 1 : 2, parts.Length);
        foreach (var values in parts.Select(part => Numbers(part, Watched)))
            Assert.Equal(Enumerable.Range(values[0], values.Length), values);
    }

    private async Task AssertEachValueHasOneWriterAsync()
    {
        var last = Increments().Max();
        await AllProceedAsync(); // The writer of an earlier value may not have reported it yet.
        Assert.Equal(Enumerable.Range(1, last), Increments().Where(value => value <= last).Order());

        IEnumerable<int> Increments() => examples.SelectMany(example => Numbers(example.StandardOutput, Incremented));
    }

    private async Task KillAndRestartAsync(LinkedCluster cluster, int node)
    {
        cluster.Kill(node);
        await AllProceedAsync();
        await RestartAsync(cluster, node);
    }

    private Task AllPrintAsync(string text) => Task.WhenAll(examples.Select(example => example.UntilOutputAsync(text)));

    /// <summary>Waits until each example has made further increments, and its watch has reached the last of them.</summary>
    private Task AllProceedAsync(int increments = 2) => Task.WhenAll(examples.Select(async example =>
    {
        var count = Numbers(example.StandardOutput, Incremented).Length + increments;
        await example.UntilAsync(() => Numbers(example.StandardOutput, Incremented).Length >= count);
        var written = Numbers(example.StandardOutput, Incremented)[^1];
        await example.UntilAsync(() => Numbers(example.StandardOutput, Watched).Any(value => value >= written));
    }));
}
