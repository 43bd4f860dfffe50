using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Tests.Auth;
using Lutra.Keyspace.Tests.Snapshots;
using Lutra.Keyspace.Tests.Snapshots.Etcd;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests.Alarms;

/// <summary>What an alarm forbids is refused on every node until it is disarmed.</summary>
public sealed class AlarmTests
{
    private static readonly Alarm Full = new(300, AlarmKind.NoSpace);
    private static readonly Alarm Corrupt = new(ulong.MaxValue, AlarmKind.Corrupt);

    [Fact]
    public void The_NOSPACE_alarm_refuses_growth_and_allows_deletes()
    {
        using var fixture = Furnished();
        Assert.True(Change(fixture, Full));
        Assert.Equal(
            [LutraError.NoSpace, null, LutraError.NoSpace, LutraError.NoSpace, LutraError.NoSpace, null, null, LutraError.NoSpace, null, null, null],
            Ask(fixture));
        Assert.True(Change(fixture, Full, raises: false));
        Assert.All(Ask(fixture).Take(4), Assert.Null);
    }

    [Fact]
    [Reaches("keyspace: alarm changed", "keyspace: alarm refused")]
    public void The_CORRUPT_alarm_refuses_changes_and_allows_reads()
    {
        using var fixture = Furnished();
        Change(fixture, Full);
        Assert.True(Change(fixture, Corrupt));
        const LutraError no = LutraError.Corrupt;
        Assert.Equal([no, no, no, no, no, no, null, no, no, no, null], Ask(fixture));
        Assert.Equal("a=x 2/2/1", fixture.Get("a"));
        Assert.Equal(2, fixture.Store.Revision.Value);

        // After one is disarmed, the other one stays in force.
        Assert.True(Change(fixture, Corrupt, raises: false));
        Assert.Equal((LutraError.NoSpace, null), (Ask(fixture)[0], Ask(fixture)[1]));
    }

    [Fact]
    public void Raising_an_alarm_twice_and_disarming_a_missing_one_change_nothing()
    {
        using var fixture = Furnished();
        Assert.True(Change(fixture, Full));
        Assert.True(Change(fixture, Full));
        Assert.False(Change(fixture, Full with { Member = 1 }, raises: false));
        Assert.False(Change(fixture, Corrupt with { Member = 300 }, raises: false));
        Assert.Equal([Full], fixture.Store.Alarms.All);
        Assert.True(Change(fixture, Full, raises: false));
        Assert.False(Change(fixture, Full, raises: false));
        Assert.Empty(fixture.Store.Alarms.All);
    }

    [Fact]
    public void The_number_of_alarms_has_a_limit()
    {
        using var fixture = Furnished();
        for (var member = 0; member < KeyspaceLimits.AlarmsMax; member++)
            Assert.True(Change(fixture, new Alarm((ulong)member, AlarmKind.NoSpace)));
        Assert.Equal(LutraError.Overloaded, KeyspaceFixture.Refused(fixture.Do(new AlarmCommand(Corrupt, Raises: true))).Error);
        Assert.True(Change(fixture, new Alarm(5, AlarmKind.NoSpace)));
        Assert.Equal(KeyspaceLimits.AlarmsMax, fixture.Store.Alarms.All.Length);
        Assert.Equal(LutraError.InvalidArgument, KeyspaceFixture.Refused(fixture.Do(new SetFeatureLevelCommand(0))).Error);
    }

    [Fact]
    public void Alarms_survive_restarts_merges_and_installed_states()
    {
        using var fixture = new KeyspaceFixture(KeyspaceFixture.MergesAlways);
        Change(fixture, Corrupt);
        Change(fixture, Full);
        Change(fixture, Full with { Member = 7 });
        Change(fixture, Full, raises: false);
        fixture.Restart();
        Assert.Equal([Full with { Member = 7 }, Corrupt], fixture.Store.Alarms.All);
        fixture.Merge();
        fixture.Restart();
        Assert.Equal([Full with { Member = 7 }, Corrupt], fixture.Store.Alarms.All);
        Assert.Equal(LutraError.Corrupt, Ask(fixture)[0]);
        using var other = new KeyspaceFixture(KeyspaceFixture.Small);
        other.Install(fixture);
        Assert.Equal(fixture.Store.Alarms.All, other.Store.Alarms.All);
    }

    [Fact]
    public void Alarms_are_part_of_our_snapshots_and_of_etcds()
    {
        using var fixture = SnapshotFixture.Furnished();
        Alarm[] raised = [Full with { Member = 0 }, Full, Full with { Member = 1 << 20 }, Corrupt];
        foreach (var alarm in raised)
            Change(fixture, alarm);
        foreach (var restored in new[] { SnapshotFixture.Restore(SnapshotFixture.Save(fixture)), EtcdFixture.Restore(EtcdFixture.Save(fixture)) })
        {
            using (restored)
                Assert.Equal(fixture.Store.Alarms.All, restored.Store.Alarms.All);
        }

        using var etcd = EtcdFixture.Restore(EtcdFixture.Save(fixture));
        Assert.Equal(KeyspaceLimits.AlarmFeatureLevel, etcd.Store.FeatureLevel);
    }

    [Fact]
    public void Only_root_raises_alarms()
    {
        using var fixture = Furnished();
        fixture.AddRole("all", new Permission(PermissionKind.ReadWrite, Permission.Everything));
        fixture.AddUser("anna", "all");
        fixture.Enable();
        Assert.Equal(LutraError.Denied, fixture.DoAs(fixture.As("anna"), new AlarmCommand(Full, Raises: true)).Refusal?.Error);
        Assert.Equal(LutraError.UserRequired, fixture.Do(new AlarmCommand(Full, Raises: true)).Refusal?.Error);
        Assert.Null(fixture.DoAs(fixture.As("root"), new AlarmCommand(Full, Raises: true)).Refusal);

        // A user without permission learns only that.
        Assert.Equal(LutraError.UserRequired, fixture.Do(new WriteCommand(Put("a"))).Refusal?.Error);
    }

    [Fact]
    public void A_lease_whose_expiry_an_alarm_refused_is_reported_to_the_leader()
    {
        using var fixture = Furnished();
        Change(fixture, Corrupt);
        fixture.Store.TakeLeaseChanges();
        Assert.Equal(LutraError.Corrupt, KeyspaceFixture.Refused(fixture.Do(new RevokeLeaseCommand(7, Term: 1))).Error);
        KeyspaceFixture.Refused(fixture.Do(new RevokeLeaseCommand(7, Term: 9)));
        KeyspaceFixture.Refused(fixture.Do(new RevokeLeaseCommand(7)));
        Assert.Equal([new LeaseChange(7, null, ExpiryRefusedInTerm: 1)], fixture.Store.TakeLeaseChanges());
    }

    private static KeyspaceFixture Furnished()
    {
        var fixture = new KeyspaceFixture();
        fixture.Put("a", "x");
        fixture.Do(new GrantLeaseCommand(7, 60));
        return fixture;
    }

    private static bool Change(KeyspaceFixture fixture, Alarm alarm, bool raises = true)
    {
        var applied = fixture.Do(new AlarmCommand(alarm, raises));
        Assert.Null(applied.Refusal);
        return Assert.IsType<AlarmResult>(applied.Result).Exists;
    }

    // Operations of every kind, in an order in which each could succeed.
    private static List<LutraError?> Ask(KeyspaceFixture fixture)
    {
        TransactionOperation If(Operation then, Operation? otherwise = null) => new([], [then], otherwise is null ? [] : [otherwise]);
        Command[] asked =
        [
            new WriteCommand(Put("p")), new WriteCommand(Delete("p")), new WriteCommand(If(Get("p"), Put("p"))), new WriteCommand(If(If(Put("p")))),
            new GrantLeaseCommand(fixture.Log.Count, 60), new WriteCommand(If(Delete("p"))), new WriteCommand(If(Get("p"))),
            new WriteCommand(If(Put("p"), Delete("p"))), new WriteCommand(If(If(Get("p")))), new CompactCommand(fixture.Store.Revision), new SetFeatureLevelCommand(3),
        ];
        return [.. asked.Select(command => fixture.Do(command).Refusal?.Error)];
    }
}
