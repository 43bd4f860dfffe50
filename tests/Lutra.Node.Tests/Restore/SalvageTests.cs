using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Node.Restore;
using Lutra.Node.Tests.Cluster;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Disk;
using static Lutra.Node.Tests.Cluster.DamageFixture;

namespace Lutra.Node.Tests.Restore;

/// <summary>Recovering from the only directory, which is corrupt.</summary>
public sealed class SalvageTests
{
    private readonly SimulatedCluster cluster = Cluster.Requests.Started(1, 1, Small);

    public SalvageTests() => Fill(cluster);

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

    [Theory]
    [InlineData("log/", 101)]
    [InlineData("tables/", 30)]
    public void The_log_is_replayed_up_to_the_entry_that_is_damaged_or_needs_damaged_data(string folder, int value)
    {
        cluster.MustPut(Only, "before", "1");
        cluster.MustPut(Only, "k30", ValueOf(101));
        cluster.MustPut(Only, "after", "1");
        Damage(Only, folder, ValueOf(value), isUnreadable: false);

        Assert.Equal(2, Recover().LostEntries);

        Assert.Equal(("1", null), (cluster.Get(Only, "before"), cluster.Get(Only, "after")));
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
