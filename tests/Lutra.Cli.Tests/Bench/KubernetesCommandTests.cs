using System.Text.Json.Nodes;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests.Bench;

[Collection(nameof(CommandSweepTests))]
public sealed class KubernetesCommandTests
{
    [Fact]
    public async Task Zero_seconds_only_fill_and_bad_options_are_refused_before_any_write()
    {
        await using var node = await ServedNode.StartAsync();
        foreach (var (line, message) in new[]
        {
            ("kubernetes", "--nodes"),
            ("kubernetes --nodes 1e3", "--nodes is '1e3', but must be a whole number"),
            ("kubernetes --nodes 1 -o yaml", "--output is 'yaml', but must be one of auto, table, plain, json."),
            ("kubernetes --nodes 0", "--nodes is 0"),
            ("kubernetes --nodes 1 --prefix /registry/pods/", "/registry/"),
            ("kubernetes --nodes 1 --prefix bench", "slash"),
            ("kubernetes --nodes 5000 --profile busy --pods 10", "at least 1200"),
            ("--seconds 1 kubernetes --nodes 1", "directly"),
            ("put kubernetes --nodes 1", "directly"),
        })
        {
            var refused = await CommandRun.OfAsync(["bench", .. line.Split(' '), "-s", node.Address]);
            Assert.True(refused.Exit == 2 && refused.Errors.Contains(message, StringComparison.Ordinal), $"{line}: {refused}");
        }

        Assert.Equal(0, (await node.Node.RangeAsync(new RangeOperation(KeyRange.All))).Count);
        var run = await CommandRun.OfAsync(["bench", "kubernetes", "--nodes", "2", "--seconds", "0", "--prefix", "large/", "-o", "json", "-s", node.Address]);
        Assert.True(run.Exit == 0, run.Errors);
        Assert.Equal(2 + 2 + 60 + 1 + 600, (int)JsonNode.Parse(run.Output)!["fill"]!["written"]!);
        Assert.Equal(666, (await node.Node.RangeAsync(new RangeOperation(KeyRange.Prefix("large/"u8.ToArray()), CountOnly: true))).Count);
    }
}
