using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Tests.Cluster;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Cluster.DamageFixture;

namespace Lutra.Node.Tests.Restore;

/// <summary>Recovering from the only directory, which is corrupt.</summary>
public sealed class SalvageTests
{
    private readonly SimulatedCluster cluster = Cluster.Requests.Started(1, 1, Small);

    public SalvageTests() => Fill(cluster);

    public static TheoryData<int> Rounds => [.. Enumerable.Range(1, 40)];

    private SimulatedNode Only => cluster.Nodes[0];

    [Theory]
    [InlineData(0, 1)]
    [InlineData(30, 8)]
    public void Damaged_keys_are_named_and_left_out_and_do_not_get_their_old_values(int damaged, int lostMax)
    {
        Only.Requests.Write(new GrantLeaseCommand(7, 600), null, _ => { });
        Only.Requests.Write(new WriteCommand(new PutOperation("leased"u8.ToArray(), "1"u8.ToArray(), 7)), null, _ => { });
        cluster.MustPut(Only, "later", "1");
        Damage(Only, "tables/", ValueOf(damaged), isUnreadable: false);

        var (lost, lostEntries) = Recover();

        Assert.Contains($"k{damaged:00}", lost);
        Assert.InRange(lost.Length, 1, lostMax);
        for (var key = 0; key < Keys; key++)
            Assert.Equal(lost.Contains($"k{key:00}") ? null : ValueOf(key), cluster.Get(Only, $"k{key:00}"));
        Assert.Equal(("1", 0), (cluster.Get(Only, "leased"), lostEntries));
        Only.Requests.Write(new RevokeLeaseCommand(7), null, _ => { });
        cluster.MustPut(Only, "later", "2");
        Assert.Null(cluster.Get(Only, "leased"));
    }

    [Fact]
    public void Damage_to_the_block_with_the_state_record_does_not_cost_the_rest_of_the_newest_table()
    {
        const int headerBytes = 16;
        Only.Disk.Corrupt(Find(Only, "tables/", ValueOf(1)).Path, headerBytes, 1);

        Assert.Empty(Recover().Keys);

        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(ValueOf(key), cluster.Get(Only, $"k{key:00}")));
        cluster.MustPut(Only, "k01", "new");
        Assert.False(Only.Loop!.Replica!.Keyspace.Auth.IsEnabled);
    }

    [Fact]
    public void A_store_that_has_lost_its_users_admits_nobody_until_root_has_a_password()
    {
        const string hash = "$2a$04$Zq8vKx1LmT0pWc7RbN3yHeUu5Gd9JfA2sXo6IiCkVtB4nMlYrEwPa";
        Command[] commands =
            [new AddUserCommand("root", hash, NoPassword: false), new GrantRoleCommand("root", "root"), new EnableAuthCommand()];
        foreach (var command in commands)
        {
            Only.Requests.Write(command, null, _ => { });
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        }

        // Until the log no longer has these commands.
        Fill(cluster);
        Assert.True(Only.Loop!.Replica!.Keyspace.Auth.IsEnabled);
        Damage(Only, "tables/", hash, isUnreadable: false);

        Recover();

        var auth = Only.Loop!.Replica!.Keyspace.Auth;
        Assert.True(auth.IsEnabled);
        Assert.True(Assert.Single(auth.Users.Values) is { Name: "root", IsRoot: true, PasswordHash: "", NoPassword: false });
        Assert.Equal("spiffe://lost.invalid", Assert.Single(auth.Issuers.Values).Settings.Url);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(101)]
    [InlineData(200)]
    [InlineData(201)]
    [InlineData(1)]
    public void A_damaged_dead_value_among_the_first_of_a_table_needs_no_salvage(int damaged)
    {
        Only.Requests.Write(new GrantLeaseCommand(7, 600), null, _ => { });
        Write([Do.Put("k00", ValueOf(100)), Do.Put("k01", ValueOf(101)), Do.Put("k00", ValueOf(200)), Do.Put("k01", ValueOf(201))]);
        Flush(cluster);
        Write([Do.Put("k00", "new"), Do.Put("k01", "new")]);
        Flush(cluster);
        Damage(Only, "tables/", ValueOf(damaged), isUnreadable: false);

        Restart(cluster, Only);

        Assert.Equal(("new", "new"), (cluster.Get(Only, "k00"), cluster.Get(Only, "k01")));
    }

    [Fact]
    public void Committed_entries_in_a_lost_segment_are_reported()
    {
        Write([Do.Put("k30", ValueOf(101))]);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Only.Kill();
        Only.Disk.Plant(Find(Only, "log/", ValueOf(101)).Path, []);

        Assert.Equal(1, Recover().LostEntries);
    }

    [Fact]
    public void The_log_is_replayed_up_to_a_damaged_entry()
    {
        cluster.MustPut(Only, "before", "1");
        cluster.MustPut(Only, "k30", ValueOf(101));
        cluster.MustPut(Only, "after", "1");
        Damage(Only, "log/", ValueOf(101), isUnreadable: false);

        Assert.Equal(2, Recover().LostEntries);

        Assert.Equal(("1", null), (cluster.Get(Only, "before"), cluster.Get(Only, "after")));
    }

    [Theory]
    [InlineData("put", 0, "new")]
    [InlineData("delete", 0, null)]
    [InlineData("delete a prefix", 0, null)]
    [InlineData("swap", 0, null)]
    [InlineData("swap, then put", 0, "new")]
    [InlineData("put, then compare the revision", 0, "new")]
    [InlineData("put, then compare the version", 2, "new")]
    [InlineData("delete, then compare a revision", 2, null)]
    [InlineData("guard an intact key", 2, null)]
    public void Writes_to_a_damaged_key_end_the_replay_only_if_their_effect_on_others_is_unknown(string writes, int lost, string? value)
    {
        var (put, next) = (Do.Put("k30", "new"), Only.Loop!.Replica!.Keyspace.Revision.Value + 1);
        var swap = new TransactionOperation([When.Exists("k30")], [Do.Put("k30", "swapped")], []);
        static TransactionOperation Guarded(Compare compare) => new([compare], [Do.Put("guarded", "1")], []);
        Write(writes switch
        {
            "put" => [put],
            "delete" => [Do.Delete("k30")],
            "delete a prefix" => [Do.DeletePrefix("k3")],
            "swap" => [swap],
            "swap, then put" => [swap, put],
            "put, then compare the revision" => [put, Guarded(When.Unchanged("k30", new(next)))],
            "put, then compare the version" => [put, Guarded(new(KeyRange.Single(put.Key), CompareTarget.Version, CompareResult.Equal, 3))],
            "delete, then compare a revision" => [Do.Delete("k30"), Do.Put("a", "1"), Guarded(When.Unchanged("a", new(next + 1)))],
            _ => [Guarded(When.Exists("k30"))],
        });
        cluster.MustPut(Only, "after", "1");
        string[] others = ["after", "guarded", "k39", "k40"];
        string?[] expected = lost == 0 ? [.. others.Select(key => cluster.Get(Only, key))] : [null, null, ValueOf(39), ValueOf(40)];
        Damage(Only, "tables/", ValueOf(30), isUnreadable: false);

        Assert.Equal(lost, Recover().LostEntries);

        Assert.Equal(value, cluster.Get(Only, "k30"));
        Assert.Equal(expected, others.Select(key => cluster.Get(Only, key)));
    }

    [Theory]
    [FullTier]
    [MemberData(nameof(Rounds))]
    public void Each_salvaged_key_has_the_value_that_it_had_after_the_last_replayed_write(int round)
    {
        var seed = Seeded.Seed(round);
        var random = new Random(seed);
        string[] names = ["k00", "k29", "k30", "k31", "k39", "k50", "new"];
        string Key() => names[random.Next(names.Length)];
        Operation Change() => random.Next(8) switch
        {
            0 => Do.DeletePrefix(Key()[..2]),
            1 => Do.Delete(Key()),
            2 => Do.Put(Key(), "") with { IgnoreValue = true },
            _ => Do.Put(Key(), $"{random.Next()}"),
        };
        Compare Condition() => random.Next(4) switch
        {
            0 => When.Exists(Key()),
            1 => When.ValueIsNot(Key(), "old"),
            2 => When.Unchanged(Key(), Only.Loop!.Replica!.Keyspace.Revision),
            _ => new(Do.Get(Key()).Range, CompareTarget.Version, CompareResult.Greater, 2),
        };
        List<string?[]> states = [];
        for (var write = 0; write < 25; write++)
        {
            var change = write == 0 ? Do.Put("new", "1") : Change();
            Write([write == 0 || random.Next(4) > 0 ? change : new TransactionOperation([Condition()], [change], [])]);
            states.Add([.. names.Select(key => cluster.Get(Only, key))]);
        }

        Damage(Only, "tables/", ValueOf(0), isUnreadable: false);
        Damage(Only, "tables/", ValueOf(30), isUnreadable: false);

        var (lost, lostEntries) = Recover();

        Assert.Empty(lost.Intersect(names[^3..]));
        var expected = names.Zip(states[^(lostEntries + 1)], (key, value) => lost.Contains(key) ? null : value);
        Assert.Equal(expected, names.Select(key => cluster.Get(Only, key)));
    }

    [Fact]
    public void A_put_over_a_damaged_key_detaches_it_from_its_lease()
    {
        Only.Requests.Write(new GrantLeaseCommand(7, 600), null, _ => { });
        Write([.. Enumerable.Range(1, Keys - 1).Select(key => Do.Put($"k{key:00}", ValueOf(100 + key), lease: 7))]);
        Flush(cluster);
        cluster.MustPut(Only, "k30", "new");
        Only.Requests.Write(new RevokeLeaseCommand(7), null, _ => { });
        cluster.MustPut(Only, "after", "1");
        Damage(Only, "tables/", ValueOf(130), isUnreadable: false);

        Assert.Equal(0, Recover().LostEntries);

        Assert.Equal(("new", null), (cluster.Get(Only, "k30"), cluster.Get(Only, "k40")));
    }

    [Fact]
    public void A_write_that_may_have_detached_a_damaged_key_from_its_lease_ends_the_replay()
    {
        Only.Requests.Write(new GrantLeaseCommand(7, 600), null, _ => { });
        Write([.. Enumerable.Range(1, Keys - 1).Select(key => Do.Put($"k{key:00}", ValueOf(100 + key), lease: 7))]);
        Flush(cluster);
        Write([new TransactionOperation([When.Exists("k30")], [Do.Put("k30", "swapped")], [])]);
        cluster.MustPut(Only, "after", "1");
        Damage(Only, "tables/", ValueOf(130), isUnreadable: false);

        Assert.Equal(2, Recover().LostEntries);

        Assert.Null(cluster.Get(Only, "after"));
    }

    [Fact]
    public void A_skipped_write_keeps_its_revision_so_that_later_keys_keep_theirs()
    {
        Write([new TransactionOperation([When.Exists("k30")], [Do.Put("k30", "swapped")], []), Do.Put("after", "1")]);
        var revision = Only.Loop!.Replica!.Keyspace.Revision;
        Damage(Only, "tables/", ValueOf(30), isUnreadable: false);

        Assert.Equal(0, Recover().LostEntries);

        Assert.Equal("1", cluster.Get(Only, "after"));
        using var view = Only.Loop!.Replica!.Keyspace.Pin();
        Assert.Equal(revision, view.Range(new RangeOperation(KeyRange.Single("after"u8.ToArray()))).KeyValues[0].ModRevision);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(62, true)]
    public void A_damaged_dead_value_needs_a_salvage_only_after_a_crash_within_a_minute_of_the_write(int seconds, bool starts)
    {
        cluster.MustPut(Only, "k30", "new");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(seconds));
        Only.Kill();
        Damage(Only, "tables/", ValueOf(30), isUnreadable: false);

        Only.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(starts, Only.IsUp);
        if (!starts)
            Recover();
        Assert.Equal("new", cluster.Get(Only, "k30"));
    }

    [Theory]
    [InlineData("log/confirmed")]
    [InlineData("log/start")]
    [InlineData("tables/manifest")]
    public void A_copy_with_a_file_from_a_later_time_has_everything_from_before(string later)
    {
        cluster.MustPut(Only, "before", "1");
        var copy = Only.Disk.Save();
        Fill(cluster);
        var (bytes, confirmed) = (Only.Disk.ReadAll(later), Only.Disk.ReadAll("log/confirmed"));
        Only.Kill();
        Only.Disk.Restore(copy);
        Only.Disk.Plant(later, bytes);
        Only.Disk.Plant("log/confirmed", confirmed);

        Assert.Empty(Recover().Keys);

        Assert.Equal(("1", ValueOf(0)), (cluster.Get(Only, "before"), cluster.Get(Only, "k00")));
    }

    [Fact]
    public void A_lost_table_costs_the_keys_that_no_newer_table_has()
    {
        cluster.MustPut(Only, "k30", "newest");
        Flush(cluster);
        Only.Disk.Plant(Find(Only, "tables/", ValueOf(30)).Path, []);

        Assert.Equal(Keys - 1, Recover().Keys.Length);

        Assert.Equal(("newest", null), (cluster.Get(Only, "k30"), cluster.Get(Only, "k31")));
    }

    [Theory]
    [InlineData(null, 40)]
    [InlineData(30, 3)]
    [InlineData(30, -5)]
    [InlineData(0, -5)]
    public void A_damaged_manifest_header_or_footer_costs_no_key(int? tableOf, int offset)
    {
        cluster.MustPut(Only, "later", "1");
        var path = tableOf is { } value ? Find(Only, "tables/", ValueOf(value)).Path : "tables/manifest";
        Only.Disk.Corrupt(path, offset < 0 ? Only.Disk.ReadAll(path).Length + offset : offset, 1);

        Assert.Empty(Recover().Keys);

        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(ValueOf(key), cluster.Get(Only, $"k{key:00}")));
        Assert.Equal("1", cluster.Get(Only, "later"));
    }

    private void Write(Operation[] operations)
    {
        foreach (var operation in operations)
            Only.Requests.Write(new WriteCommand(operation), null, _ => { });
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
    }

    /// <summary>Replaces the node by the recovered one, and returns what was left out.</summary>
    private (string[] Keys, int LostEntries) Recover()
    {
        Only.Kill();
        var (tool, target) = (cluster.Scheduler.StartProcess("tool"), new SimulatedDisk(cluster.Scheduler, "target"));
        (string[] Keys, int) lost;
        using (var recovery = Recovery.Open([Only.Disk.Mount(tool)]))
        {
            recovery.VerifyOrSalvage();
            var salvage = Assert.IsType<Salvage>(recovery.Salvaged);
            lost = ([.. salvage.State.LostKeys.Select(Encoding.UTF8.GetString)], (int)(salvage.KnownEnd.Value - salvage.Last.Index.Value));
            Assert.Equal(lost.Keys.Length, salvage.State.LostKeyCount);
            recovery.Make(target.Mount(tool), RestoreFixture.Jump, 0, new Random(1), _ => { });
        }

        Only.Wipe();
        Only.Disk.Restore(target.Save());
        Restart(cluster, Only);
        return lost;
    }
}
