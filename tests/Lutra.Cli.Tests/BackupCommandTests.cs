using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Cli.Tests.BadInput;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Tests;

public sealed class BackupCommandTests : IDisposable
{
    private readonly string destination = Directory.CreateTempSubdirectory("lutra-backup-").FullName;

    private Survey Survey => new BackupTools(DirectoryDestination.Existing(destination), null, default).List(null)[0];

    public void Dispose() => Directory.Delete(destination, recursive: true);

    [Fact]
    public async Task Prune_deletes_only_with_yes_and_list_names_the_live_timeline()
    {
        await BackUpAsync(survey => survey.Bases.Skip(1).Any(copy => survey.AgeOf(copy) >= TimeSpan.FromSeconds(1)));
        var (objects, name) = (Survey.Objects, Survey.Timeline.Name);
        Assert.Contains($"The live timeline is {name}.", (await RunAsync(ExitCode.Ok, "list")).Errors, StringComparison.Ordinal);
        Assert.True((bool)JsonNode.Parse((await RunAsync(ExitCode.Ok, "list", "-o", "json")).Output)!["timelines"]![0]!["live"]!);

        await RunAsync(ExitCode.Usage, "prune", "--retention", "0s", "--yes");
        Assert.StartsWith("Nothing", (await RunAsync(ExitCode.Ok, "prune", "--retention", "7d", "--yes")).Output, StringComparison.Ordinal);
        Assert.StartsWith("Would delete", (await RunAsync(ExitCode.Ok, "prune", "--retention", "1s")).Output, StringComparison.Ordinal);
        Assert.Equal(objects, Survey.Objects);

        var pruned = JsonNode.Parse((await RunAsync(ExitCode.Ok, "prune", "--retention", "1s", "--yes", "-o", "json")).Output)!;
        Assert.Equal(objects - (long)pruned["objects"]! + pruned["base_copies"]!.AsArray().Count, Survey.Objects);
        Assert.Equal((long)pruned["oldest"]!["index"]!, Survey.Start?.Index);
        await RunAsync(ExitCode.Ok, "verify");
    }

    [Fact]
    public async Task Verify_fails_for_damage_and_for_a_backup_that_it_cannot_read_and_says_which()
    {
        await BackUpAsync(survey => survey.IsEndRestorable);
        var part = Path.Combine(destination, Survey.Timeline.Name.Directory, Survey.Bases.First().PartName(0));
        await File.WriteAllTextAsync(part, "damaged");
        Assert.Contains("is corrupt", (await RunAsync(ExitCode.Error, "verify")).Errors, StringComparison.Ordinal);

        File.Delete(part);
        Assert.Contains("is missing", (await RunAsync(ExitCode.Error, "verify")).Errors, StringComparison.Ordinal);
        Assert.Null(JsonNode.Parse((await RunAsync(ExitCode.Error, "verify", "-o", "json")).Output)!["unreadable"]);

        var unreadable = await CommandRun.OfAsync(["backup", "verify", Path.Combine(destination, "unmounted"), "-o", "json"]);
        Assert.Equal((int)ExitCode.Error, unreadable.Exit);
        Assert.Contains("could not be read", unreadable.Errors, StringComparison.Ordinal);
        Assert.Contains("does not exist", (string)JsonNode.Parse(unreadable.Output)!["unreadable"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_names_renew_which_leaves_a_request_for_the_writer()
    {
        await BackUpAsync(survey => survey.IsEndRestorable);
        await File.WriteAllTextAsync(Path.Combine(destination, Survey.Timeline.Name.Directory, Survey.Bases.Last().Name), "damaged");
        Assert.Contains("'lutra backup renew'", (await RunAsync(ExitCode.Error, "verify")).Errors, StringComparison.Ordinal);

        var renewed = JsonNode.Parse((await RunAsync(ExitCode.Ok, "renew", "-o", "json")).Output)!;
        Assert.Equal($"{Survey.Timeline.Name}", (string?)renewed["timeline"]);
        Assert.Single(Survey.Renewals);
    }

    private async Task BackUpAsync(Predicate<Survey> isEnough)
    {
        var options = new LutraNodeOptions { InMemory = true, Backup = new BackupOptions(destination), RequestTimeoutMillis = 60_000 };
        await using var node = await LutraNode.StartAsync(
            options with { Tuning = options.Tuning with { BackupLogCostMin = 1, BackupObjectBytes = 4096 } });
        await Poll.UntilAsync(async () => (await node.ReportAsync(TimeSpan.FromMinutes(1))).Backup?.Oldest is not null);
        await Poll.UntilAsync(async () =>
        {
            await node.PutAsync("a", "1");
            return isEnough(Survey);
        });
    }

    private async Task<CommandRun> RunAsync(ExitCode expected, string command, params string[] options)
    {
        var run = await CommandRun.OfAsync(["backup", command, destination, .. options]);
        Assert.True(run.Exit == (int)expected, run.ToString());
        return run;
    }
}
