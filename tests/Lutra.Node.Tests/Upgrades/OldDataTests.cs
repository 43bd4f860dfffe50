using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Repair;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Upgrades;

/// <summary>Data that earlier releases wrote. The script <c>record</c> creates the archive of a release.</summary>
public sealed class OldDataTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-old-data-").FullName;

    private string BackupDirectory => Path.Combine(folder, "backup");

    private string KeyFile => Path.Combine(folder, "backup.key");

    private DateTimeOffset Recorded => File.GetLastWriteTimeUtc(Path.Combine(folder, "hashkv.json"));

    /// <summary>Null before 0.4.0.</summary>
    private string? Blob => Path.Combine(folder, "blob") is var path && File.Exists(path) ? File.ReadAllText(path) : null;

    public static TheoryData<string> Since(string first) => [.. RecordedReleases.Since(first)];

    public static IEnumerable<object[]> PairsSince(string first, object one, object other) =>
        RecordedReleases.Since(first).SelectMany(release => new object[][] { [release, one], [release, other] });

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [MemberData(nameof(Since), "0.1.0")]
    public async Task The_directory_of_a_killed_node_opens_with_all_its_data(string release)
    {
        await ExtractAsync(release);
        await AssertAllDataAsync(folder);
    }

    [Theory]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task History_roles_and_idempotency_keys_are_kept(string release)
    {
        await ExtractAsync(release);

        // Idempotency keys expire a day after they were recorded.
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder, Tuning = DaysAfterRecording(0.5) });
        await node.WaitUntilReadyAsync();

        var repeated = await node.PutAsync(new PutOperation("once"u8.ToArray(), "first"u8.ToArray()), new WriteOptions { IdempotencyKey = "once" });
        Assert.Equal(new Revision(4), repeated.Revision);

        using var recorded = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "hashkv.json")));
        var history = node.HashOfRevisions(node.Revision);
        Assert.Equal(recorded.RootElement.GetProperty("hash").GetUInt32(), history.Hash);
        Assert.Equal(new Revision(3), history.CompactRevision);

        Assert.Equal("readers", Assert.Single((await node.Users.UserAsync("alice")).Roles));
        Assert.Equal(PermissionKind.Read, Assert.Single((await node.Users.RoleAsync("readers")).Permissions).Kind);
    }

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    public async Task Old_revisions_have_no_time_and_new_ones_do(string release)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder });
        await node.WaitUntilReadyAsync();
        await node.Host.Writes.WaitForFeatureLevelAsync(KeyspaceLimits.FeatureLevel, CancellationToken.None);
        var last = node.Revision;
        await node.PutAsync("new", "1");

        var changes = await node.History.ReadAsync(new HistoryQuery(KeyRange.All)).ToListAsync();
        Assert.Contains(changes, change => change.Revision == last);
        Assert.All(changes, change => Assert.Equal(change.Revision > last, change.Time is not null));
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.3.0")]
    public async Task Revisions_keep_their_times(string release)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder });
        await node.WaitUntilReadyAsync();
        var changes = await node.History.ReadAsync(new HistoryQuery(KeyRange.Prefix("key/"u8.ToArray()))).ToListAsync();
        Assert.Equal(300, changes.Count);
        Assert.All(changes, change => Assert.InRange(change.Time!.Value, Recorded.AddMinutes(-10), Recorded.AddSeconds(1)));
    }

    [Theory]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task A_snapshot_is_restored_with_all_its_data(string release)
    {
        await ExtractAsync(release);
        var restored = Path.Combine(folder, "target");
        FolderTools.Restore(Path.Combine(folder, "snapshot.lutra"), new RestoreOptions { Directory = restored, Label = "1" }, _ => { });
        await AssertAllDataAsync(restored);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.2.0")]
    public async Task A_killed_cluster_is_recovered_with_all_its_data(string release)
    {
        await ExtractAsync(release);
        var recovered = Path.Combine(folder, "recovered");
        using (var survivors = FolderTools.OpenSurvivors([.. Directory.GetDirectories(Path.Combine(folder, "cluster")).Order()]))
            FolderTools.Recover(survivors, new RestoreOptions { Directory = recovered, RevisionJump = 1000 }, _ => { });
        await AssertAllDataAsync(recovered, Path.GetFileName(Assert.Single(Directory.GetDirectories(recovered))));
    }

    [Theory]
    [MemberData(nameof(Since), "0.3.0")]
    public async Task An_encrypted_backup_is_restored_with_all_its_data_but_only_with_its_key(string release)
    {
        await ExtractAsync(release);
        var restored = new RestoreOptions { Directory = Path.Combine(folder, "target") };
        var refusal = Assert.ThrowsAny<IOException>(() => Backup(keyFile: null).Restore(new RestoreRequest(), restored));
        Assert.Contains("encrypted", refusal.Message, StringComparison.Ordinal);

        Assert.Empty(Backup(KeyFile).Verify(timeline: null, folder).Result.Problems);
        Backup(KeyFile).Restore(new RestoreRequest(), restored);
        await AssertAllDataAsync(restored.Directory);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(PairsSince), "0.3.0", 0.01, 1000.0)]
    public async Task A_node_continues_its_encrypted_backup(string release, double daysLater)
    {
        await ExtractAsync(release);

        // The state would show that the node has moved, and it would start another timeline.
        File.Delete(Path.Combine(folder, "1", "backup-state"));
        var backup = Backup(KeyFile);
        var old = Assert.Single(Assert.Single(backup.List(timeline: null)).Intervals);
        var options = new LutraNodeOptions
        {
            Directory = folder,
            Backup = new BackupOptions(BackupDirectory) { KeyFile = KeyFile },
            Tuning = DaysAfterRecording(daysLater),
        };
        await using (var node = await LutraNode.StartAsync(options))
        {
            await node.WaitUntilReadyAsync();
            var last = (await node.PutAsync("name", "an old otter")).Revision.Value;
            await Poll.UntilAsync(() => backup.List(timeline: null).Any(survey => survey.End?.Revision == last));
        }

        Assert.Single(Assert.Single(backup.List(timeline: null)).Intervals);
        Assert.Empty(backup.Verify(timeline: null, folder).Result.Problems);
        Assert.Equal(["a pup", "an otter", "an old otter"], new long?[] { old.Start.Revision, old.End.Revision, null }.Select(NameAt));

        string? NameAt(long? revision)
        {
            string? name = null;
            var range = KeyRange.Prefix("name"u8.ToArray());
            backup.Export(new RestoreRequest { Revision = revision }, range, folder, (found, _) => name = found.Single().Text());
            return name;
        }
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(PairsSince), "0.4.0", "unstarted", "restored")]
    public async Task A_restored_node_has_all_its_data_and_its_revision_jumps_once(string release, string name)
    {
        await ExtractAsync(release);
        var options = new LutraNodeOptions { Directory = Path.Combine(folder, name), Tuning = DaysAfterRecording(10) };
        await using (var node = await LutraNode.StartAsync(options))
        {
            await node.WaitUntilReadyAsync();
            var jumpedAt = release == "0.4.0"
                ? DateTimeOffset.FromUnixTimeMilliseconds(node.Revision.Value / 1000)
                : new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.Zero).AddMilliseconds(node.Revision.Value / 50);
            Assert.Equal(name == "unstarted" ? 10 : 0, (jumpedAt - Recorded).TotalDays, tolerance: 0.1);
        }

        await AssertAllDataAsync(options.Directory);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.4.0")]
    public async Task A_member_keeps_its_attributes(string release)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Path.Combine(folder, "restored") });
        await node.WaitUntilReadyAsync();
        using var view = node.Host.Keyspace.Pin();
        var configurations = Enumerable.Range(0, (int)view.Applied.Index.Value + 1).Select(at => view.ConfigurationAt(new((ulong)at)));
        Assert.Contains(configurations, each => each.Members is [{ Attributes: "http://localhost:11384 http://localhost:11383 1" }]);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.4.0")]
    public async Task A_standby_keeps_its_second_copy_and_stays_read_only(string release)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Path.Combine(folder, "standby") });
        await node.WaitUntilReadyAsync();
        var refusal = await Assert.ThrowsAsync<LutraException>(async () => await node.PutAsync("new", "today"));
        Assert.Equal(LutraError.ReadOnly, refusal.Error);
        Assert.NotEqual(0ul, node.Host.Keyspace.ClearedAt);

        await using var source = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Path.Combine(folder, "restored") });
        await source.WaitUntilReadyAsync();
        var all = new RangeOperation(KeyRange.All);
        var (original, copy) = (await source.RangeAsync(all), await node.RangeAsync(all, new ReadOptions(Consistency.Local)));
        Assert.Equal(original.Revision, copy.Revision);
        Assert.Equal(original.KeyValues.Select(Contents), copy.KeyValues.Select(Contents));

        static (string, string, Revision, long) Contents(KeyValue found) =>
            (Encoding.UTF8.GetString(found.Key.Span), found.Text(), found.ModRevision, found.Lease);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(PairsSince), "0.5.0", "", "unstarted")]
    public async Task An_issuer_keeps_its_settings_and_bindings(string release, string name)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Path.Combine(folder, name) });
        await node.WaitUntilReadyAsync();
        var issuer = node.Host.Keyspace.Auth.Issuers["ci"];
        Assert.Equal(new("https://localhost", "lutra", KeysFile: "/dev/null", GroupsClaim: "teams"), issuer.Settings);
        Assert.True(issuer.Bindings is [{ Value: "shop", Roles: ["readers"] }]);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(PairsSince), "0.6.0", "", "unstarted")]
    public async Task A_quota_and_a_subject_claim_are_kept(string release, string name)
    {
        await ExtractAsync(release);
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = Path.Combine(folder, name) });
        await node.WaitUntilReadyAsync();
        Assert.Equal("email", node.Host.Keyspace.Auth.Issuers["people"].Settings.SubjectClaim);
        Assert.Equal(2L << 30, Assert.Single(node.Host.Keyspace.Auth.Quotas.Values).Bytes);
    }

    // A node starts even if it cannot read these two files, so the other tests would not notice.
    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.4.0")]
    public async Task The_evidence_and_the_state_of_the_backup_are_read(string release)
    {
        await ExtractAsync(release);
        var member = new OsFiles(Path.Combine(folder, "cluster", "1"));
        var evidence = new EvidenceFile(member, IdentityFile.Read(member).Node, new IdleScheduler(), Assert.Fail).Load();
        Assert.Equal(2, evidence?.Members.Count);

        // Only the state knows that the backup was elsewhere.
        var moved = Path.Combine(folder, "moved");
        var options = new LutraNodeOptions { Directory = folder, Backup = new BackupOptions(moved) { KeyFile = KeyFile } };
        ConcurrentQueue<NodeEvent> events = [];
        await using var node = await LutraNode.StartAsync(options, events.Enqueue);
        await Poll.UntilAsync(() => events.Any(each => each.Message.Contains("destination has changed", StringComparison.Ordinal)));
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Since), "0.10.0")]
    public async Task A_cluster_that_has_started_empty_over_its_backup_goes_on(string release)
    {
        await ExtractAsync(release);
        var emptied = Path.Combine(folder, "emptied");

        // The state would show that the node has moved, and it would start another timeline.
        File.Delete(Path.Combine(emptied, "1", "backup-state"));
        var backup = new BackupOptions(Path.Combine(emptied, "backup")) { KeyFile = KeyFile };
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = emptied, Backup = backup });
        await node.WaitUntilReadyAsync();
        await Poll.UntilAsync(async () => (await node.ReportAsync(TimeSpan.FromSeconds(30))).Backup?.Oldest is not null);
        await node.PutAsync("name", "otter");
    }

    [Theory]
    [MemberData(nameof(Since), "0.11.0")]
    public async Task A_session_goes_on_unless_it_was_signed_out(string release)
    {
        await ExtractAsync(release);
        var directory = Path.Combine(folder, "sessions");
        var (token, signedOut) = (Path.Combine(directory, "token"), Path.Combine(directory, "signed-out"));
        var tuning = new NodeTuning { Time = new ShiftedTime(File.GetLastWriteTimeUtc(token) - DateTime.UtcNow) };
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = directory, Tuning = tuning });
        await node.WaitUntilReadyAsync();
        Assert.Equal("root", await node.Host.Users.UserOfTokenAsync(await File.ReadAllTextAsync(token), CancellationToken.None));
        Assert.Null(await node.Host.Users.UserOfTokenAsync(await File.ReadAllTextAsync(signedOut), CancellationToken.None));
    }

    private BackupTools Backup(string? keyFile) => new(DirectoryDestination.Existing(BackupDirectory), keyFile, CancellationToken.None);

    /// <summary>A clock that does not depend on the date of the test run.</summary>
    private NodeTuning DaysAfterRecording(double days) => new() { Time = new ShiftedTime(Recorded.AddDays(days) - DateTimeOffset.UtcNow) };

    private Task ExtractAsync(string release) => RecordedReleases.ExtractAsync(release, folder);

    private async Task AssertAllDataAsync(string directory, string label = "1")
    {
        for (var start = 0; start < 2; start++)
        {
            await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = directory, Label = label, MemtableBytes = 65_536 });
            await node.WaitUntilReadyAsync();
            Assert.Equal("an otter", await ValueAsync(node, "name"));
            Assert.Equal("first", await ValueAsync(node, "once"));
            Assert.Null(await ValueAsync(node, "gone"));
            Assert.Equal(Blob, await ValueAsync(node, "blob"));
            for (var number = 0; number < 300; number++)
                Assert.Equal($"{new string('v', 400)}{number}", await ValueAsync(node, $"key/{number:000}"));

            var lease = Assert.Single(await node.LeasesAsync());
            var held = await node.LeaseAsync(lease, withKeys: true);
            Assert.Equal("leased", Encoding.UTF8.GetString(Assert.Single(held.Keys).Span));
            Assert.NotEqual(0ul, await node.CheckPasswordAsync("alice", "secret"));

            Assert.Equal(start == 0 ? null : "today", await ValueAsync(node, "new"));
            await node.PutAsync("new", "today");
        }
    }

    private static async Task<string?> ValueAsync(LutraNode node, string key) =>
        await node.GetAsync(key) is { } found ? Encoding.UTF8.GetString(found.Value.Span) : null;

    private sealed class ShiftedTime(TimeSpan shift) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + shift;
    }
}
