using System.Text.Json;
using Lutra.Cli.Tests.BadInput;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Tests.Revisions;

public sealed class RevertCommandTests : IAsyncLifetime
{
    private BackedUpNode node = null!;

    public async ValueTask InitializeAsync() => node = await BackedUpNode.StartAsync();

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_revert_shows_its_plan_asks_and_minds_leases_and_later_writes(bool isCompacted)
    {
        var lease = (await node.Node.GrantLeaseAsync(600)).Lease;
        await node.RunAsync(0, "put", "app/lock", "held", "--lease", $"{lease}");
        await node.RunAsync(0, "put", "app/session", "old", "--ttl", "600");
        await node.Alice.PutAsync("app/fixed", "old");
        var to = $"{node.Node.Revision}";
        await node.Deploy.DeleteAsync(new DeleteOperation(KeyRange.Prefix("app/"u8.ToArray())));
        await node.Deploy.PutAsync("app/lock", "held");
        await node.RunAsync(0, "put", "app/new", "bad");
        var until = $"{node.Node.Revision}";
        await node.Alice.PutAsync("app/fixed", "hers");
        string[] revert = ["revert", "--to", to, "--prefix", "app/"];
        if (isCompacted)
        {
            await node.CompactAsync();
            Assert.Contains("add --from-backup", (await node.RunAsync(1, revert)).Errors, StringComparison.Ordinal);
            revert = [.. revert, "--from-backup", node.Backup];
        }

        var damaged = node.Node.Revision;
        var plan = await node.RunAsync(1, [.. revert, "--until", until]);
        Assert.All(
            ["refuse   app/fixed", $"restore  app/lock  (lease {lease})", "delete   app/new", "skip     app/session"],
            part => Assert.Contains(part, plan.Output, StringComparison.Ordinal));
        var listed = (await node.RunAsync(4, [.. revert, "--dry-run", "-o", "json"])).Output.TrimEnd().Split('\n');
        Assert.Equal(
            ["restore", "restore", "delete", "lease_ended"],
            listed.Select(line => JsonElement.Parse(line).GetProperty("action").GetString()));
        Assert.Equal(damaged, node.Node.Revision);

        await node.RunAsync(4, [.. revert, "--until", until, "--yes"]);
        Assert.Equal(["app/fixed=hers", "app/lock=held"], await node.ContentAsync());
        Assert.Equal(lease, (await node.Node.GetAsync("app/lock"))!.Lease);
        await node.RunAsync(0, [.. revert, "--drop-ended-leases", "--yes"]);
        Assert.Equal(["app/fixed=old", "app/lock=held", "app/session=old"], await node.ContentAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_revert_leaves_locks_and_registrations_alone(bool isCompacted)
    {
        await node.Alice.PutAsync("app/url", "old");
        await node.Node.PutAsync("app/web1", "then", TimeSpan.FromHours(1));
        var former = await node.Node.Locks.AcquireAsync("app/lock");
        string[] revert = ["revert", "--to", $"{node.Node.Revision}", "--prefix", "app/", "--drop-ended-leases", "--yes"];
        await former.DisposeAsync();
        await using var held = await node.Node.Locks.AcquireAsync("app/lock");
        await node.Node.PutAsync("app/web1", "now", TimeSpan.FromHours(1));
        await node.Node.PutAsync("app/web2", "now", TimeSpan.FromHours(1));
        var expected = await node.ContentAsync();
        await node.Deploy.PutAsync("app/url", "bad");
        if (isCompacted)
            await node.CompactAsync();
        revert = isCompacted ? [.. revert, "--from-backup", node.Backup] : revert;

        Assert.Contains("Left 4 keys with a lease alone", (await node.RunAsync(0, revert)).Output, StringComparison.Ordinal);
        Assert.Equal(expected, await node.ContentAsync());

        // Data that stays under a lease does not come back, which a script must learn.
        await node.Node.PutAsync("app/url", "bad", TimeSpan.FromHours(1));
        await node.RunAsync(4, revert);
    }

    [Fact]
    public async Task History_and_diff_show_leases_and_read_the_same_from_a_backup()
    {
        var lease = (await node.Node.GrantLeaseAsync(600)).Lease;
        await node.RunAsync(0, "put", "app/lock", "held", "--lease", $"{lease}");
        var time = await BackedUpNode.NowAsync();
        await node.Deploy.PutAsync("app/lock", "held");
        string[][] commands =
        [
            ["history", "app/lock", "-o", "table"],
            ["history", "app/lock", "--from-revision", "3", "-o", "json"],
            ["history", "app/lock", "--to", time, "--leases", "-o", "plain"],
            ["diff", "app/lock", "--from", time, "-o", "table"],
            ["diff", "app/lock", "--from-revision", "2", "--to-revision", "3", "-o", "json"],
            ["diff", "app/lock", "--from", time, "--to", "0s ago", "--leases", "-o", "plain"],
        ];
        List<string> live = [];
        foreach (var command in commands)
            live.Add((await node.RunAsync(0, command)).Output);
        Assert.All(live, output => Assert.Contains($"{lease}", output, StringComparison.Ordinal));
        Assert.Equal("changed\tapp/lock\theld\theld", (await node.RunAsync(0, "diff", "--from", time, "-o", "plain")).Output.TrimEnd());

        await node.CompactAsync();
        var work = Directory.CreateDirectory(Path.Combine(node.Backup, "..", "work"));
        foreach (var (command, output) in commands.Zip(live))
            Assert.Equal(output, (await node.RunAsync(0, [.. command, "--from-backup", node.Backup, "--work-dir", work.FullName])).Output);
        Assert.Empty(work.GetFileSystemInfos());
    }

    [Fact]
    [CheckTier]
    public async Task A_base_copy_from_after_the_compaction_does_not_hide_the_accident()
    {
        await using var busy = await BackedUpNode.StartAsync(copiesOften: true);
        await busy.Alice.PutAsync("app/a", "good");
        var time = await BackedUpNode.NowAsync();
        await busy.Deploy.PutAsync("app/a", "bad");
        await busy.CompactAsync();
        var compacted = busy.Node.Revision.Value;
        await Poll.UntilAsync(async () =>
        {
            await busy.Node.PutAsync("other", Guid.NewGuid().ToString());
            return busy.Survey().Bases.Any(copy => copy.Point.Revision > compacted);
        });

        foreach (var from in (string[][])[[], ["--from", time], ["--from-revision", "3"]])
        {
            var changes = await busy.RunAsync(0, ["history", "app/a", .. from, "--from-backup", busy.Backup, "-o", "plain"]);
            Assert.Contains("\tdeploy\tput\tapp/a\tbad", changes.Output, StringComparison.Ordinal);
        }

        await busy.RunAsync(0, "revert", "app/a", "--to", time, "--by", "deploy", "--from-backup", busy.Backup, "--yes");
        Assert.Equal(["app/a=good"], await busy.ContentAsync());
    }

    [Fact]
    [CheckTier]
    public async Task The_backup_of_another_cluster_is_used_only_if_its_timeline_is_named()
    {
        await using var other = await BackedUpNode.StartAsync();
        await other.Alice.PutAsync("app/a", "theirs");
        await other.CompactAsync();
        string[] revert = ["revert", "--to", "2", "--prefix", "app/", "--yes", "--from-backup", other.Backup];

        Assert.Contains("not a backup of the cluster", (await node.RunAsync(1, revert)).Errors, StringComparison.Ordinal);
        Assert.Empty(await node.ContentAsync());
        await node.RunAsync(0, [.. revert, "--timeline", (await other.Node.StatusAsync()).Cluster![^16..]]);
        Assert.Equal(["app/a=theirs"], await node.ContentAsync());
    }

    [Fact]
    [CheckTier]
    public async Task A_revert_uses_the_timeline_that_the_cluster_writes_and_not_that_of_its_copy()
    {
        await node.Alice.PutAsync("app/a", "good");
        await node.Deploy.PutAsync("app/a", "bad");
        await node.CompactAsync();
        var own = node.Survey().Timeline.Name;
        await new DirectoryDestination(node.Backup).PutAsync($"{(own with { Branch = 2 }).Directory}verified/1", new byte[1], default);
        string[] revert = ["revert", "--to", "2", "--prefix", "app/", "--yes", "--from-backup", node.Backup];

        Assert.Contains("'lutra status'", (await CommandRun.OfAsync(["backup", "list", node.Backup])).Errors, StringComparison.Ordinal);
        await node.RunAsync(0, revert);
        Assert.Equal(["app/a=good"], await node.ContentAsync());

        var lacking = await node.RunAsync(1, "revert", "app/a", "--to", "999", "--yes", "--from-backup", node.Backup);
        Assert.Contains($"--timeline: {own with { Branch = 2 }}.", lacking.Errors, StringComparison.Ordinal);

        var copies = Path.Combine(node.Backup, "copies");
        foreach (var branch in (int[])[2, 3])
            await new DirectoryDestination(copies).PutAsync($"{(own with { Branch = branch }).Directory}verified/1", new byte[1], default);
        Assert.Contains("several timelines", (await node.RunAsync(1, [.. revert[..^1], copies])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    [CheckTier]
    public async Task A_revision_that_the_cluster_has_not_reached_is_used_only_if_its_timeline_is_named()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-copied-");
        var (data, copied) = (folder.CreateSubdirectory("data").FullName, folder.CreateSubdirectory("copy").FullName);
        var backup = folder.CreateSubdirectory("backup").FullName;
        try
        {
            await using (var first = await ServedNode.StartAsync(options => options with { Directory = data }))
                await first.Node.PutAsync("app/a", "ours");
            foreach (var file in Directory.GetFiles(data, "*", SearchOption.AllDirectories))
            {
                var target = new FileInfo(Path.Combine(copied, Path.GetRelativePath(data, file)));
                target.Directory!.Create();
                File.Copy(file, target.FullName);
            }

            var tools = new BackupTools(new DirectoryDestination(backup), null, default);
            await using (var copy = await ServedNode.StartAsync(options => options with { Directory = copied, Backup = new(backup) }))
            {
                await Poll.UntilAsync(async () => (await copy.Node.ReportAsync(TimeSpan.FromMinutes(1))).Backup?.Oldest is not null);
                await copy.Node.PutAsync("app/a", "theirs");
                await Poll.UntilAsync(() => tools.List(null)[0].End?.Revision == 3);
            }

            await using var original = await ServedNode.StartAsync(options => options with { Directory = data });
            string[] revert =
                ["revert", "app/a", "--to", "3", "--yes", "--from-backup", backup, "--endpoints", original.Address, "--timeout", "60"];

            var refused = await CommandRun.OfAsync(revert);
            Assert.Contains("revision 3, which the cluster has not reached", refused.Errors, StringComparison.Ordinal);
            Assert.Equal((1, 2), (refused.Exit, original.Node.Revision.Value));

            var named = await CommandRun.OfAsync([.. revert, "--timeline", tools.List(null)[0].Timeline.Name.ToString()]);
            Assert.True(named.Exit == 0, named.ToString());
            Assert.Equal(["theirs"], await original.Node.ListAsync("app/").Select(found => found.Text()).ToListAsync());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Bad_input_is_refused()
    {
        await node.Alice.PutAsync("app/a", "1");
        (int Exit, string Reason, string[] Words)[] cases =
        [
            (2, "what to go back to", ["revert", "--prefix", "app/"]),
            (2, "a key or --prefix", ["revert", "--to", "1"]),
            (2, "at least 1", ["revert", "app/a", "--to", "0"]),
            (2, "not a time", ["revert", "app/a", "--to", "teatime"]),
            (2, "in the future", ["revert", "app/a", "--to", "2999-01-01T00:00:00Z"]),
            (2, "in the future", ["revert", "app/a", "--to", "1", "--until", "2999-01-01T00:00:00Z"]),
            (1, "future", ["revert", "app/a", "--to", "3"]),
            (2, "is before", ["revert", "app/a", "--to", "2", "--until", "1"]),
            (2, "needs a name", ["revert", "app/a", "--to", "1", "--by", ""]),
            (2, "requires --from-backup", ["revert", "app/a", "--to", "1", "--key-file", "key"]),
            (2, "cannot be combined", ["history", "--follow", "--from-backup", node.Backup]),
            (1, "missing", ["history", "--from-backup", Path.Combine(node.Backup, "missing")]),
        ];
        foreach (var (exit, reason, words) in cases)
            Assert.Contains(reason, (await node.RunAsync(exit, words)).Errors, StringComparison.Ordinal);
        Assert.Contains("Nothing to revert", (await node.RunAsync(0, "revert", "app/a", "--to", "2")).Output, StringComparison.Ordinal);
        var mistyped = await node.RunAsync(0, "revert", "app/a", "--to", "1", "--by", "alise");
        Assert.Contains("shows who changed them", mistyped.Errors, StringComparison.Ordinal);
    }
}
