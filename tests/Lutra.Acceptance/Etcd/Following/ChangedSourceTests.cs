using static Lutra.Acceptance.Etcd.Following.FollowTests;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>A follower copies a restored or replaced etcd again, and loses nothing that only it has.</summary>
public sealed class ChangedSourceTests
{
    private static readonly ReadOptions Serializable = new(Consistency.Local);

    [Fact]
    [FullTier]
    public async Task Three_nodes_save_what_a_restored_source_has_lost_and_copy_it_again()
    {
        await using var etcd = await RealEtcd.StartAsync();
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        var backup = Directory.CreateDirectory(Path.Combine(etcd.Folder, "backup")).FullName;
        await using var lutra = new LutraStore(3, $"--follow={proxy.Address}", $"--backup-to={backup}");
        await new RandomWrites(etcd.Client, seed: 3, leasesExpire: false).RunAsync(100);
        var older = await etcd.SaveAsync();
        await lutra.FollowAsync();
        await lutra.UntilEqualAsync(etcd);

        // No time before the first base copy can be restored.
        await lutra.UntilAsync(async () => await LutraProcess.RunAsync("backup", "export", backup, "-") is (0, _));
        await etcd.Client.PutAsync("lost", "only here");
        await lutra.UntilEqualAsync(etcd);
        var (before, time) = (await etcd.PortraitAsync(), DateTimeOffset.UtcNow);
        await using var watch = lutra.ClientOf(null, "", 0).WatchAsync(new WatchOperation(KeyRange.All)).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        // The same cluster id and a higher revision, but another history.
        proxy.Cut();
        lutra.Process(2).Kill();
        await etcd.RestoreAsync(older);
        etcd.StartAll();
        await etcd.ReadyAsync();
        for (var round = 0; round < 5; round++)
            await etcd.Client.PutAsync("other", "1");
        proxy.Heal();
        Assert.Equal(LutraError.Compacted, (await Assert.ThrowsAsync<LutraException>(async () => await watch.MoveNextAsync())).Error);
        lutra.Start(2);
        await lutra.UntilEqualAsync(etcd);
        await lutra.UntilPrintsAsync("^0 The hashes were equal", "follow", "compare");

        // An election between the save and the discard leaves a file on two nodes.
        var file = SavedFiles(lutra)[0];
        await lutra.UntilOutputAsync(file);
        await lutra.UntilPrintsAsync($"restored or replaced.*{file}", "doctor");
        await lutra.UntilPrintsAsync($"restored or replaced.*{file}", "follow", "status");
        await lutra.UntilAsync(async () =>
            (await LutraProcess.RunAsync("backup", "export", backup, "-")) is (0, var keys)
            && keys.Contains("other", StringComparison.Ordinal));
        var exported = await LutraProcess.SucceedAsync([.. LutraProcess.Program, "backup", "export", backup, $"--time={time:O}", "-"]);
        Assert.Contains("only here", exported, StringComparison.Ordinal);

        await using var restored = new LutraStore(1);
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "snapshot", "restore", file, "--id=1", $"--dir={restored.Folder}"]);
        await restored.FollowAsync();
        Assert.NotNull(await restored.Client.GetAsync("lost"));
        await etcd.RestoreAsync(file);
        etcd.StartAll();
        await etcd.ReadyAsync();
        Assert.Equal(before, await etcd.PortraitAsync());
    }

    [Fact]
    [FullTier]
    public async Task A_source_that_is_emptied_again_and_again_is_copied_only_while_the_old_data_can_be_saved()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        for (var round = 0; round < 4; round++)
        {
            await lutra.UntilEqualAsync(etcd);
            await etcd.Client.PutAsync($"round {round}", "1");
            await lutra.UntilEqualAsync(etcd);
            await etcd.EmptyAsync();
        }

        await lutra.UntilPhaseAsync("diverged");
        Assert.NotNull(await lutra.Client.GetAsync("round 3", Serializable));
        Assert.Matches("^1 .*does not continue that of this cluster.*has 3 earlier copies", Line(await lutra.RunAsync("doctor")));
        Assert.Matches("^5 .*Stopped following", Line(await lutra.RunAsync("follow", "takeover", "--yes")));
        File.Delete(SavedFiles(lutra)[0]);
        await lutra.UntilEqualAsync(etcd);
        Assert.Equal(3, SavedFiles(lutra).Length);

        Array.ForEach(SavedFiles(lutra), File.Delete);
        await lutra.UntilPrintsAsync("No problems found.$", "doctor");
        await etcd.Client.PutAsync("last", "1");
        await lutra.UntilPrintsAsync("^0 .*This cluster accepts writes", "follow", "takeover", "--yes");
        Assert.Equal(3, (await lutra.Client.PutAsync("mine", "1")).Revision.Value);
    }

    [Fact]
    [FullTier]
    public async Task A_restored_source_that_has_lost_nothing_is_continued()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await etcd.Client.PutAsync("a", "1");
        await lutra.FollowAsync();
        await etcd.RestoreAsync(await etcd.SaveAsync(), token: "another");
        etcd.StartAll();
        await etcd.ReadyAsync();
        await etcd.Client.PutAsync("b", "1");
        await lutra.UntilEqualAsync(etcd);
        await lutra.UntilOutputAsync("The source was restored or replaced");
        Assert.Empty(SavedFiles(lutra));
    }

    [Fact]
    [FullTier]
    public async Task An_endpoint_of_another_cluster_is_not_copied_while_the_source_answers()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var stray = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await etcd.Client.PutAsync("a", "1");
        await lutra.FollowAsync();
        lutra.More = [$"--follow={stray.Endpoints},{etcd.Endpoints}"];
        await lutra.FollowAsync();
        await lutra.UntilEqualAsync(etcd);
        await lutra.UntilOutputAsync("belong to different clusters");
        Assert.Empty(SavedFiles(lutra));
    }

    [Fact]
    [FullTier]
    public async Task A_source_that_is_lost_during_a_second_copy_is_replaced_at_the_old_revision()
    {
        await using var etcd = await RealEtcd.StartAsync(options: "--max-request-bytes=4000000");
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await etcd.Client.PutAsync("kept", "old");
        await lutra.FollowAsync();
        proxy.Cut();
        await etcd.Client.PutAsync("kept", "staged");
        await etcd.Client.PutAsync("added", "staged");

        // The copy stops at a value that is too large for the follower.
        await etcd.Client.CompactAsync((await etcd.Client.PutAsync(new PutOperation("large"u8.ToArray(), new byte[3_000_000]))).Revision);
        proxy.Heal();
        await lutra.UntilAsync("/doctor", "Raise --max-request-bytes on all nodes");
        etcd.KillAll();

        var file = Path.Combine(lutra.Folder, "old.snapshot");
        Assert.StartsWith("0 ", Line(await lutra.RunAsync("snapshot", "save", file)), StringComparison.Ordinal);
        await using var restored = new LutraStore(1);
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "snapshot", "restore", file, "--id=1", $"--dir={restored.Folder}"]);
        await restored.FollowAsync();
        Assert.Matches("^0 .*by force", Line(await lutra.RunAsync("follow", "takeover", "--force", "--yes")));
        foreach (var store in new[] { restored, lutra })
        {
            var only = Assert.Single((await store.Client.RangeAsync(new RangeOperation(KeyRange.All))).KeyValues);
            Assert.Equal("old"u8.ToArray(), only.Value.ToArray());
        }

        // The change was staged, because the rollback has written the key again.
        Assert.True((await lutra.Client.GetAsync("kept"))?.ModRevision.Value > 2);
    }

    [Fact]
    [FullTier]
    public async Task The_files_of_a_copy_are_for_the_owner_only()
    {
        await using var etcd = await RealEtcd.StartAsync();
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        var downloading = proxy.CutAt("Snapshot", call: 1, delivers: false);
        lutra.StartAll();
        await downloading;
        var modes = Directory.GetFiles(Path.Combine(lutra.Folder, "1", "source"))
            .Select(file => OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(file));
        Assert.Equal([UnixFileMode.UserRead | UnixFileMode.UserWrite], modes.Distinct());
    }

    [Theory]
    [InlineData("/follow/compare")]
    [InlineData("/follow/takeover")]
    [FullTier]
    public async Task A_lease_that_was_granted_again_gets_its_new_time_to_live(string step)
    {
        await using var etcd = await RealEtcd.StartAsync();
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await GrantAsync(ttlSeconds: 3600);
        await lutra.FollowAsync();
        await lutra.UntilAsync("/follow", "last_equal");
        proxy.Cut();
        await etcd.Client.RevokeLeaseAsync(7);
        await GrantAsync(ttlSeconds: 7200);
        proxy.Heal();
        await lutra.ReadyAsync();
        await lutra.RequestAsync(HttpMethod.Post, step);
        await lutra.UntilAsync(async () => (await lutra.Client.LeaseAsync(7)).GrantedTtlSeconds == 7200);

        Task GrantAsync(long ttlSeconds) => etcd.CallAsync(
            "Lease/LeaseGrant", new V3.LeaseGrantRequest { ID = 7, TTL = ttlSeconds }, V3.LeaseGrantResponse.Parser);
    }

    private static string[] SavedFiles(LutraStore lutra) => Directory.GetFiles(lutra.Folder, "revision-*.db", SearchOption.AllDirectories);
}
