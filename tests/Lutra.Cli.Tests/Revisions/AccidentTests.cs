using System.Text;
using System.Text.RegularExpressions;
using Lutra.Cli.Client;

namespace Lutra.Cli.Tests.Revisions;

/// <summary>A script damages 3,000 keys over and over, and the commands of docs/using/history.md get them back.</summary>
public sealed partial class AccidentTests
{
    private const int Keys = 3000;

    // In the full tier, as many changes as 200 a second make in ten minutes.
    private static readonly int Rounds = Tier.Pick(usual: 2, full: 40);

    [Theory]
    [CheckTier]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task The_guide_gets_the_keys_back(bool isCompacted, bool byUser)
    {
        await using var node = await BackedUpNode.StartAsync();
        await WriteAsync(node.Alice, number => Put($"app/{number}", $"good {number}"));
        var expected = await node.ContentAsync();
        var time = await BackedUpNode.NowAsync();
        await DamageAsync(node.Deploy);
        await node.Alice.PutAsync("app/later", "hers");
        if (isCompacted)
            await node.CompactAsync();

        string[][] commands = [.. GuideCommands(time, node.Backup).Where(words => words.Contains("--from-backup") == isCompacted)];
        var history = await node.RunAsync(0, [.. commands.Last(words => words[0] == "history"), "-o", "plain"]);
        Assert.Contains("\tdeploy\tput\tapp/17\tbad", history.Output, StringComparison.Ordinal);
        var diff = await node.RunAsync(0, [.. commands.Single(words => words[0] == "diff"), "-o", "plain"]);
        Assert.Contains("changed\tapp/17\tgood 17\tbad", diff.Output, StringComparison.Ordinal);
        var command = commands.Single(words => words[0] == "revert" && words.Contains("--by") == byUser);
        var revert = await node.RunAsync(0, [.. command, "--yes"]);

        Assert.Contains($"Restored {Keys} keys.", revert.Output, StringComparison.Ordinal);
        Assert.Equal(byUser ? [.. expected, "app/later=hers"] : expected, await node.ContentAsync());
    }

    private static IEnumerable<string[]> GuideCommands(string time, string backup) =>
        CommandLine().Matches(Guide())
            .Select(found => WordSplitter.Split(found.Groups[1].Value).Select(word => word switch
            {
                "2026-03-14 14:02" => time,
                "/mnt/backup/lutra/prod" => backup,
                _ => word,
            }).ToArray());

    private static string Guide() => File.ReadAllText(Path.Combine(Repository.Root(), "docs/using/history.md"))
        .Split("\n## ").Single(section => section.StartsWith("Revert an accident", StringComparison.Ordinal));

    private static async Task DamageAsync(ILutraClient script)
    {
        var random = new Random(1);
        for (var round = 0; round < Rounds; round++)
        {
            await WriteAsync(script, number => number != 17 && random.Next(4) == 0
                ? new DeleteOperation(KeyRange.Single(Encoding.UTF8.GetBytes($"app/{number}")))
                : Put($"app/{number}", $"bad {round}"));
            await script.PutAsync($"app/junk-{round}", "bad");
        }
    }

    private static async Task WriteAsync(ILutraClient client, Func<int, Operation> write)
    {
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(500))
        {
            await Task.WhenAll(numbers.Chunk(10)
                .Select(few => client.TransactAsync(new TransactionOperation([], [.. few.Select(write)], [])).AsTask()));
        }
    }

    private static PutOperation Put(string key, string value) => new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    [GeneratedRegex(@"^lutra ([^\r\n]+)", RegexOptions.Multiline)]
    private static partial Regex CommandLine();
}
