using System.Text;
using System.Text.Json;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

[Collection(nameof(CommandSweepTests))]
public sealed class HistoryCommandTests : IAsyncLifetime
{
    private ServedNode node = null!;

    public async ValueTask InitializeAsync() => node = await ServedNode.StartAsync();

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task A_deleted_prefix_is_shown_and_comes_back()
    {
        await RunAsync(0, "put", "app/a", "one\ttwo");
        await RunAsync(0, "put", "app/b", "2");
        var time = Cells(await RunAsync(0, "history", "app/b", "-o", "plain"))[0][1];
        while (DateTimeOffset.UtcNow <= DateTimeOffset.Parse(time, null).AddMilliseconds(1))
            await Task.Yield();
        await RunAsync(0, "del", "--prefix", "app/", "--yes");

        Assert.Equal(
            ["2 - put app/a one\\x09two", "3 - put app/b 2", "4 - delete app/a ", "4 - delete app/b "],
            Cells(await RunAsync(0, "history", "--prefix", "app/", "-o", "plain")).Select(cells => string.Join(' ', cells.Where((_, column) => column != 1))));
        Assert.Equal(["4", "4"], Cells(await RunAsync(0, "history", "--from", time, "-o", "plain")).Select(cells => cells[0]));
        Assert.Equal(["3"], Cells(await RunAsync(0, "history", "--to", time, "--limit", "1", "-o", "plain")).Select(cells => cells[0]));
        Assert.Equal("2", Json(await RunAsync(0, "get", "app/b", "--at", time, "-o", "json")).GetProperty("value").GetString());
        Assert.Equal("2", (await RunAsync(0, "keys", "--count", "--at", time, "-o", "plain")).Output.Trim());
        await RunAsync(3, "get", "app/b", "--at", "1h ago");
        Assert.Equal([["deleted", "app/b", "2", ""]], Cells(await RunAsync(0, "diff", "app/b", "--from", time, "-o", "plain")));

        var unconfirmed = await RunAsync(1, "undo", "4");
        Assert.Contains("Would restore 2 keys.", unconfirmed.Output, StringComparison.Ordinal);
        Assert.Contains("--yes", unconfirmed.Errors, StringComparison.Ordinal);
        var dryRun = await RunAsync(0, "undo", "4", "--prefix", "app/b", "--beyond-folder", "--dry-run", "--yes", "-o", "json");
        Assert.Equal("restore", Json(dryRun).GetProperty("undo").GetString());
        Assert.Equal(4, node.Node.Revision.Value);
        var confirmed = await RunAsync(0, "undo", "4", "--yes");
        Assert.Contains("Restored 2 keys.", confirmed.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Would", confirmed.Output, StringComparison.Ordinal);
        Assert.Empty((await RunAsync(0, "diff", "--from", time, "-o", "plain")).Output);
    }

    [Fact]
    public async Task A_confirmed_undo_warns_when_it_takes_a_key_from_its_lease()
    {
        await RunAsync(0, "put", "owner", "nobody");
        await RunAsync(0, "put", "owner", "me", "--ttl", "1h");

        Assert.Contains("takes 1 key away from a lease", (await RunAsync(0, "undo", "3", "--yes")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_accident_of_several_revisions_is_undone_newest_first()
    {
        foreach (var value in (string[])["good", "bad", "worse"])
            await RunAsync(0, "put", "url", value);
        await RunAsync(0, "del", "url");
        await RunAsync(0, "put", "url", "worst");

        await RunAsync(4, "undo", "3", "--yes");
        foreach (var revision in (string[])["6", "5", "4", "3"])
            await RunAsync(0, "undo", revision, "--yes");
        Assert.Equal("good", (await node.Node.GetAsync("url"))!.Text());
    }

    [Theory]
    [InlineData("get", "a", "--at")]
    [InlineData("export", "--at")]
    [InlineData("keys", "--at")]
    [InlineData("diff", "--from")]
    [InlineData("diff", "--from-revision", "1", "--to")]
    [InlineData("history", "--from")]
    [InlineData("history", "--to")]
    public async Task A_time_in_the_future_is_warned_of(params string[] args)
    {
        await RunAsync(0, "put", "a", "1");
        var inAnHour = DateTime.UtcNow.AddHours(1).ToString("s") + "Z";
        Assert.Contains("is in the future", (await RunAsync(0, [.. args, inAnHour])).Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("future", (await RunAsync(0, [.. args, "0s ago"])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    [CheckTier]
    public async Task An_undo_says_what_it_left_alone_and_when_it_takes_batches()
    {
        await FillAsync(8200);
        await RunAsync(0, "put", "k/session", "1", "--ttl", "600");
        await RunAsync(0, "del", "--prefix", "k/", "--yes");
        var revision = $"{node.Node.Revision}";
        await RunAsync(0, "put", "k/7", "newer");

        var output = (await RunAsync(4, "undo", revision, "--yes")).Output;
        Assert.All(
            [
                "refuse   k/7  (changed since)", "skip     k/session", "and 8189 more keys", "in batches", "Restored 8199 keys.",
                "Refused 1 key", "--drop-ended-leases",
            ],
            part => Assert.Contains(part, output, StringComparison.Ordinal));
        await RunAsync(0, "undo", revision, "--yes", "--prefix", "k/s", "--beyond-folder", "--drop-ended-leases");
        Assert.Equal(0, (await node.Node.GetAsync("k/session"))!.Lease);
    }

    [Fact]
    public async Task A_table_has_the_newest_revisions_and_shortens_large_ones()
    {
        await FillAsync(21_000);
        await RunAsync(0, "del", "--prefix", "k/", "--yes");
        await RunAsync(0, "put", "last", "1");
        var lines = (await RunAsync(0, "history", "-o", "table")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(1 + (19 * 11) + 1, lines.Length);
        Assert.Contains("... and at least", lines[^2], StringComparison.Ordinal);
        Assert.Matches("put +last +1", lines[^1]);
    }

    [Fact]
    public async Task Compacted_history_is_said_to_be_missing()
    {
        for (var count = 0; count < 3; count++)
            await RunAsync(0, "put", "a", $"{count}");
        await RunAsync(0, "compact", "3");
        var run = await RunAsync(0, "history", "a", "--from", "1h ago", "-o", "plain");
        Assert.Equal(["3", "4"], Cells(run).Select(cells => cells[0]));
        Assert.Contains("before revision 3 has been compacted", run.Errors, StringComparison.Ordinal);
        Assert.Contains("begins with revision 3", (await RunAsync(1, "get", "a", "--at", "1h ago")).Errors, StringComparison.Ordinal);
        await RunAsync(1, "history", "--from-revision", "2");
        await RunAsync(1, "diff", "--from-revision", "2");
        await RunAsync(1, "undo", "3", "--yes");
    }

    [Theory]
    [InlineData(2, "not both", "history", "a", "--prefix", "b")]
    [InlineData(2, "cannot be combined", "history", "--follow", "--to", "1m ago")]
    [InlineData(2, "negative", "history", "--limit", "-1")]
    [InlineData(2, "negative", "history", "--from-revision", "-1")]
    [InlineData(2, "not a time", "get", "a", "--at", "teatime")]
    [InlineData(2, "single argument", "get", "a", "--at", "1m ago", "--revision", "1")]
    [InlineData(2, "what to compare", "diff")]
    [InlineData(2, "revision", "undo", "0")]
    [InlineData(1, "future", "undo", "2")]
    [InlineData(3, "changed no keys", "undo", "1")]
    public async Task Bad_input_is_refused(int exit, string reason, params string[] args) =>
        Assert.Contains(reason, (await RunAsync(exit, args)).Errors, StringComparison.Ordinal);

    private static string[][] Cells(CommandRun run) => [.. run.Output.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t'))];

    private static JsonElement Json(CommandRun run) => JsonElement.Parse(run.Output);

    private async Task FillAsync(int keys)
    {
        foreach (var batch in Enumerable.Range(0, keys).Chunk(100))
            await node.Node.TransactAsync(new TransactionOperation([], [.. batch.Select(number => new PutOperation(Encoding.UTF8.GetBytes($"k/{number}"), "v"u8.ToArray()))], []));
    }

    private async Task<CommandRun> RunAsync(int exit, params string[] args)
    {
        var run = await CommandRun.OfAsync([.. args, "--endpoints", node.Address, "--timeout", "60"]);
        Assert.True(run.Exit == exit, $"lutra {CommandRun.Show(args)}: {run}");
        return run;
    }
}
