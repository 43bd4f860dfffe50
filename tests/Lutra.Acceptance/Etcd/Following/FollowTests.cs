using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>A cluster that is started with --follow is an exact, read-only copy of a real etcd.</summary>
public sealed class FollowTests
{
    private static readonly ReadOptions Serializable = new(Consistency.Local);

    [Fact]
    public async Task A_follower_has_the_revisions_of_its_source_and_refuses_to_change_them()
    {
        await using var etcd = await RealEtcd.StartAsync();
        var writes = new RandomWrites(etcd.Client, seed: 1);
        await writes.RunAsync(100);
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        await writes.RunAsync(100);
        var lease = (await etcd.Client.GrantLeaseAsync(7200)).Lease;
        await lutra.UntilEqualAsync(etcd);

        await using var watch = lutra.Client.WatchAsync(new WatchOperation(KeyRange.Single("fresh"u8.ToArray()))).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        for (var round = 0; round < 20; round++)
        {
            var written = await etcd.Client.PutAsync("fresh", $"{round}");
            Assert.Equal(written.Revision, (await lutra.Client.GetAsync("fresh"))?.ModRevision);
        }

        Assert.True(await watch.MoveNextAsync());
        Assert.Equal("0"u8.ToArray(), watch.Current.Events[0].Current.Value.ToArray());
        Func<Task>[] refused =
        [
            async () => await lutra.Client.PutAsync("mine", "1"),
            async () => await lutra.Client.CompactAsync(new Revision(await lutra.RevisionAsync())),
            async () => await lutra.Client.GrantLeaseAsync(60),
            async () => await lutra.Client.KeepAliveAsync(lease),
            async () => await lutra.Client.RevokeLeaseAsync(lease),
            async () => await lutra.Client.Users.ChangeAsync(new AddRole("mine")),
        ];
        foreach (var write in refused)
        {
            var refusal = await Assert.ThrowsAsync<LutraException>(write);
            Assert.Equal(LutraError.ReadOnly, refusal.Error);
            Assert.Contains(etcd.Endpoints, refusal.Message, StringComparison.Ordinal);
        }

        await lutra.UntilPrintsAsync("^0 The hashes were equal at revision", "follow", "compare");
        await lutra.UntilPrintsAsync($"Following {etcd.Endpoints}, read-only, at revision .* behind. The hashes were equal", "status");
        Assert.Contains("\nlutra_follow_read_only 1\n", await lutra.RequestAsync(HttpMethod.Get, "/metrics"), StringComparison.Ordinal);

        // Without the source nothing can be confirmed, but the copy stays readable.
        etcd.KillAll();
        var stale = await Assert.ThrowsAsync<LutraException>(
            async () => await lutra.ClientOf(null, "", 0, timeoutSeconds: 1).GetAsync("fresh"));
        Assert.Equal(LutraError.Unavailable, stale.Error);
        Assert.NotNull(await lutra.Client.GetAsync("fresh", Serializable));
    }

    [Fact]
    [FullTier]
    public async Task No_lease_expires_in_a_follower_and_a_lost_source_is_reported()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(
            ClusterOptions.Etcd(1, [.. LutraProcess.Program, "etcd"]) with { More = [$"--follow={etcd.Endpoints}"] });
        await lutra.FollowAsync();
        await lutra.UntilAsync(async () =>
        {
            var lease = (await etcd.Client.GrantLeaseAsync(4)).Lease;
            await etcd.Client.PutAsync(new PutOperation("leased"u8.ToArray(), "1"u8.ToArray(), lease));
            await lutra.UntilAsync(async () => (await lutra.Client.LeaseAsync(lease)).GrantedTtlSeconds == 4);
            etcd.Process(0).Pause();
            if (await lutra.Client.GetAsync("leased", Serializable) is not null)
                return true;
            etcd.Process(0).Continue();
            return false;
        });

        // A failure is reported after five seconds, which is longer than the lease.
        await lutra.UntilAsync("/metrics", "\nlutra_follow_failing 1\n");
        Assert.NotNull(await lutra.Client.GetAsync("leased", Serializable));
        Assert.Matches($"^1 .*Following {etcd.Endpoints} fails on node", Line(await lutra.RunAsync("doctor")));
        etcd.Process(0).Continue();
        await lutra.UntilAsync(async () => await lutra.Client.GetAsync("leased") is null);
        await lutra.UntilAsync(async () => Line(await lutra.RunAsync("doctor")).EndsWith("No problems found.", StringComparison.Ordinal));
    }

    [Fact]
    [FullTier]
    public async Task Users_roles_and_passwords_follow_over_TLS()
    {
        await using var etcd = await RealEtcd.StartAsync(hasTls: true);
        await etcd.Client.PutAsync("app/a", "1");
        await etcd.EnableAuthAsync();
        await using var lutra = new LutraStore(
            1,
            [$"--follow={etcd.Endpoints}", $"--follow-user=root:{Store.RootPassword}", "--follow-compare-interval=1s",
                .. etcd.FollowOptions]);
        lutra.StartAll();
        await lutra.UntilAsync(async () => await lutra.ClientOf("root", Store.RootPassword).GetAsync("app/a") is not null);
        Assert.Equal(
            LutraError.UserRequired, (await Assert.ThrowsAsync<LutraException>(async () => await lutra.Client.GetAsync("app/a"))).Error);

        AuthChange[] changes =
        [
            new AddRole("app"), new GrantPermission("app", new Permission(PermissionKind.Read, KeyRange.Single("app/a"u8.ToArray()))),
            new AddUser("al", "first"), new GrantRole("al", "app"),
        ];
        foreach (var change in changes)
            await etcd.Client.Users.ChangeAsync(change);
        await UntilAsync("first", reads: true);
        await etcd.Client.Users.ChangeAsync(new SetPassword("al", "second"));
        await UntilAsync("second", reads: true);
        await UntilAsync("first", reads: false);
        await etcd.Client.Users.ChangeAsync(new DeleteRole("app"));
        await UntilAsync("second", reads: false);
        await etcd.Client.Users.ChangeAsync(new DisableAuth());
        await lutra.ReadyAsync();

        Task UntilAsync(string password, bool reads) => lutra.UntilAsync(async () =>
        {
            try
            {
                return await lutra.ClientOf("al", password).GetAsync("app/a") is not null && reads;
            }
            catch (LutraException refused) when (refused.Error is LutraError.LoginFailed or LutraError.Denied)
            {
                return !reads;
            }
        });
    }

    [Fact]
    [FullTier]
    public async Task Nobody_is_root_before_the_users_of_the_source_are_copied()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await etcd.EnableAuthAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}", "--follow-user=root:wrong");
        lutra.StartAll();
        await lutra.UntilPrintsAsync("^1 Waiting for .*authentication failed", "follow", "status");
        string[] add = ["member", "add", $"127.0.0.1:{LoopbackPorts.Next()}", "--id=2", "--timeout=2"];
        await lutra.UntilPrintsAsync("^5 .*waiting for its cluster to copy the users", add);
    }

    [Fact]
    [FullTier]
    public async Task After_a_gap_the_source_is_copied_again_and_watches_do_not_skip_it()
    {
        await using var etcd = await RealEtcd.StartAsync();
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        var writes = new RandomWrites(etcd.Client, seed: 2);
        await writes.RunAsync(200);
        await lutra.FollowAsync();
        await using var watch = lutra.Client.WatchAsync(new WatchOperation(KeyRange.Single("gone"u8.ToArray()))).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        await etcd.Client.PutAsync("gone", "1");
        Assert.True(await watch.MoveNextAsync());

        proxy.Cut();
        await etcd.Client.DeleteAsync("gone");
        await writes.RunAsync(200);
        await etcd.Client.CompactAsync(new Revision(await etcd.RevisionAsync()));
        proxy.Heal();
        await lutra.UntilEqualAsync(etcd);
        Assert.Equal(LutraError.Compacted, (await Assert.ThrowsAsync<LutraException>(async () => await watch.MoveNextAsync())).Error);
        await lutra.UntilOutputAsync("The source was compacted at revision");
    }

    [Fact]
    [FullTier]
    public async Task A_difference_names_the_first_key_and_refuses_a_takeover()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        for (var key = 10; key < 50; key++)
            await etcd.Client.PutAsync($"key/{key}", "same");
        var before = await etcd.SaveAsync();
        await etcd.Client.PutAsync("key/37", "one");
        await etcd.Client.PutAsync("last", "same");
        await lutra.FollowAsync();
        lutra.KillAll();

        // Only the hash can show this, because the cluster id and the newest revision are the same.
        await etcd.RestoreAsync(before);
        etcd.StartAll();
        await etcd.ReadyAsync();
        await etcd.Client.PutAsync("key/37", "two");
        await etcd.Client.PutAsync("last", "same");
        await lutra.FollowAsync();
        Assert.Matches(
            "^1 .*at revision 43; the first is 'key/37'", Line(await lutra.RunAsync("follow", "takeover", "--yes")));
        Assert.Matches("^1 .*the first is 'key/37'", Line(await lutra.RunAsync("doctor")));
        Assert.Matches("^1 Following [^ ]*, read-only[^']*The keys differ", Line(await lutra.RunAsync("follow", "status")));
        Assert.DoesNotContain("hashes were equal", Line(await lutra.RunAsync("status")), StringComparison.Ordinal);
        Assert.True(await etcd.AcceptsWritesAsync());
    }

    [Fact]
    [FullTier]
    public async Task Large_revisions_follow_and_lower_limits_are_reported()
    {
        await using var etcd = await RealEtcd.StartAsync(options: ["--max-txn-ops=5000", "--max-request-bytes=4000000"]);
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        await lutra.UntilAsync("/doctor", "The source accepts longer transactions than --max-txn-ops");
        await lutra.UntilAsync("/doctor", "The source accepts larger requests than --max-request-bytes");
        for (var part = 0; part < 2; part++)
        {
            var puts = Enumerable.Range(part * 5000, 5000).Select(key => new PutOperation(BitConverter.GetBytes(key), new byte[700]));
            await etcd.Client.TransactAsync(new TransactionOperation([], [.. puts], []));
        }

        await etcd.Client.DeleteAsync(new DeleteOperation(KeyRange.All));
        await lutra.UntilEqualAsync(etcd);

        await etcd.Client.PutAsync(new PutOperation("large"u8.ToArray(), new byte[3_000_000]));
        await lutra.UntilAsync("/doctor", "Raise --max-request-bytes on all nodes");
        lutra.More = [.. lutra.More, "--max-request-bytes=4000000", "--max-txn-ops=5000"];
        await lutra.FollowAsync();
        await lutra.UntilEqualAsync(etcd);
        Assert.DoesNotContain("source", Line(await lutra.RunAsync("doctor")), StringComparison.Ordinal);
    }

    [Fact]
    [FullTier]
    public async Task Following_resumes_when_the_advice_for_a_long_key_is_taken()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        var key = ByteString.CopyFromUtf8(new string('k', 70_000));
        await etcd.CallAsync("KV/Put", new V3.PutRequest { Key = key }, V3.PutResponse.Parser);
        await lutra.UntilAsync("/doctor", "Delete it there, and compact at a later revision");

        await etcd.CallAsync("KV/DeleteRange", new V3.DeleteRangeRequest { Key = key }, V3.DeleteRangeResponse.Parser);
        await etcd.Client.CompactAsync((await etcd.Client.PutAsync("later", "1")).Revision);
        await lutra.UntilEqualAsync(etcd);
    }

    [Fact]
    [FullTier]
    public async Task Two_changes_of_a_key_in_one_revision_differ_only_until_they_are_compacted()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await etcd.Client.PutAsync("a", "0");
        await lutra.FollowAsync();

        // etcd checks a put against the deletions of earlier nested transactions, but not the other way round.
        var key = ByteString.CopyFromUtf8("a");
        V3.RequestOp[] changes =
            [new() { RequestPut = new() { Key = key, Value = key } }, new() { RequestDeleteRange = new() { Key = key } }];
        var nested =
            new V3.TxnRequest { Success = { changes.Select(change => new V3.RequestOp { RequestTxn = new() { Success = { change } } }) } };
        await etcd.CallAsync("KV/Txn", nested, V3.TxnResponse.Parser);
        await lutra.UntilEqualAsync(etcd, withHash: false);
        Assert.Matches("^1 .*although all keys are equal", Line(await lutra.RunAsync("follow", "compare")));
        await etcd.Client.CompactAsync((await etcd.Client.PutAsync("b", "1")).Revision);
        Assert.Matches("^0 The hashes were equal", Line(await lutra.RunAsync("follow", "compare")));
    }

    [Fact]
    [FullTier]
    public async Task A_follower_gives_its_source_a_backup_and_a_history()
    {
        await using var etcd = await RealEtcd.StartAsync();
        var backup = Directory.CreateDirectory(Path.Combine(etcd.Folder, "backup")).FullName;
        await etcd.Client.PutAsync("app/old", "copied");
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}", $"--backup-to={backup}");
        await lutra.FollowAsync();

        // The backup begins with its first base copy.
        await lutra.UntilAsync(async () =>
            (await LutraProcess.RunAsync("backup", "export", backup, "-")) is (0, var keys)
            && keys.Contains("copied", StringComparison.Ordinal));
        var before = (await etcd.Client.PutAsync("app/a", "first")).Revision;
        var point = await etcd.PortraitAsync();
        await etcd.Client.DeletePrefixAsync("app/");
        Assert.Matches($@"^0 .*{DateTime.UtcNow.Year}-.*first", Line(await lutra.RunAsync("history", "app/a")));
        Assert.Matches("^[01] .*app/old", Line(await lutra.RunAsync("diff", "--prefix=app/", $"--from-revision={before}")));

        await lutra.UntilAsync(async () =>
            (await LutraProcess.RunAsync("backup", "export", backup, $"--revision={before}", "-")) is (0, var keys)
            && keys.Contains("first", StringComparison.Ordinal) && keys.Contains("copied", StringComparison.Ordinal));
        await using var restored = new LutraStore(1);
        await LutraProcess.SucceedAsync(
            [.. LutraProcess.Program, "backup", "restore", backup, $"--revision={before}", "--id=1", $"--dir={restored.Folder}"]);
        await restored.FollowAsync();
        Assert.Equal(before, (await restored.Client.GetAsync("app/a"))?.ModRevision);
        Assert.True(await restored.AcceptsWritesAsync());
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "backup", "verify", backup]);

        var file = Path.Combine(etcd.Folder, "point.db");
        await LutraProcess.SucceedAsync([.. LutraProcess.Program, "backup", "snapshot", backup, $"--revision={before}", file]);
        await etcd.RestoreAsync(file);
        etcd.StartAll();
        await etcd.ReadyAsync();
        Assert.Equal(point, await etcd.PortraitAsync());
    }

    [Fact]
    [FullTier]
    public async Task A_cluster_with_data_of_its_own_does_not_follow()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await etcd.Client.PutAsync("theirs", "1");
        await using var lutra = new LutraStore(1);
        await lutra.FollowAsync();
        await lutra.Client.PutAsync("mine", "1");
        lutra.More = [$"--follow={etcd.Endpoints}"];
        await lutra.FollowAsync();
        Assert.Matches("^1 .*because it has data of its own", Line(await lutra.RunAsync("doctor")));
        Assert.NotNull(await lutra.Client.GetAsync("mine"));
        Assert.Null(await lutra.Client.GetAsync("theirs"));
    }

    [Fact]
    [FullTier]
    public async Task Random_writes_with_kills_on_both_sides_end_in_equal_hashes()
    {
        var seed = Seeded.Seed();
        var random = new Random(seed);
        await using var etcd = await RealEtcd.StartAsync(members: 3);
        await using var lutra = new LutraStore(3, $"--follow={etcd.Endpoints}", "--follow-compare-interval=2s");
        RandomWrites[] writers =
            [.. Enumerable.Range(1, 3).Select(at => new RandomWrites(etcd.ClientOf(null, "", null, 3), (seed * 3) + at))];
        lutra.StartAll();
        for (var round = 0; round < 12; round++)
        {
            var writing = Task.WhenAll(writers.Select(writer => writer.RunAsync(150)));
            Store side = random.Next(2) == 0 ? etcd : lutra;
            if (random.Next(4) == 0)
                side.StartAll();
            else
                side.Start(random.Next(3));
            await writing;

            // In other rounds the next kill hits a follower that is still behind or copying.
            if (random.Next(2) == 0)
                await lutra.ReadyAsync();
        }

        await lutra.UntilEqualAsync(etcd);
        Assert.Matches("^0 The hashes were equal", Line(await lutra.RunAsync("follow", "compare")));
        Assert.DoesNotContain("differ", lutra.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Stopped following", lutra.Output, StringComparison.Ordinal);
    }

    /// <summary>The exit code and the output in one line.</summary>
    internal static string Line((int ExitCode, string Output) run) => $"{run.ExitCode} {run.Output.Trim().ReplaceLineEndings(" ")}";
}
