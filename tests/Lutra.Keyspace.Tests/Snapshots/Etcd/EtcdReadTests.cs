using System.Security.Cryptography;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Keyspace.Tests.Auth;
using Lutra.Keyspace.Tests.Model;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Tests.Snapshots.Etcd;

public sealed class EtcdReadTests
{
    private static readonly int Cases = Tier.Pick(20, check: 100, full: 1000);

    [Fact]
    public void A_store_is_the_same_after_its_way_through_a_file_of_etcds() => Seeded.ForAll(Cases, random =>
    {
        using var fixture = Drawn(random.Next(), 200);
        using var restored = EtcdFixture.Restore(EtcdFixture.Save(fixture));
        AssertSame(fixture, restored);
        Assert.Equal(fixture.Store.CompactRevision, restored.Store.CompactRevision);
        for (var revision = Math.Max(1, fixture.Store.CompactRevision.Value); revision <= fixture.Store.Revision.Value; revision++)
        {
            Assert.Equal(fixture.All(revision), restored.All(revision));
            Assert.Equal(HashAt(fixture, revision), HashAt(restored, revision));
        }

        // The same after a flush, a merge and a restart.
        restored.Flush();
        restored.ReopenTables();
        AssertSame(fixture, restored);

        // It continues from there.
        fixture.Put("next");
        restored.Put("next");
        AssertSame(fixture, restored);
    });

    [Fact]
    public void S10_after_a_jump_no_revision_of_the_old_store_can_be_read_or_comes_again() => Seeded.ForAll(Cases, random =>
    {
        using var fixture = Drawn(random.Next(), 100);
        using var restored = EtcdFixture.Restore(EtcdFixture.Save(fixture), jump: 1000);
        Assert.Equal(fixture.All(), restored.All());
        Assert.Equal(fixture.Store.Revision.Value + 1000, restored.Store.Revision.Value);
        Assert.Equal(restored.Store.Revision, restored.Store.CompactRevision);
        Assert.Throws<LutraException>(() => restored.All(fixture.Store.Revision.Value));
        Assert.Equal(restored.Store.Revision.Value + 1, restored.Put("next").Revision.Value);
    });

    [Fact]
    public void Users_and_roles_come_with_their_hashes_and_rights()
    {
        using var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
        fixture.Put("a");
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.AuthFeatureLevel));
        fixture.AddRole("all", new Permission(PermissionKind.ReadWrite, Permission.Everything));
        fixture.AddRole("some", AuthFixture.Read("a"), AuthFixture.Write("a", "b"), AuthFixture.Both("k", ""));
        fixture.AddRole("none");
        fixture.AddUser("anna", "some", "none");
        fixture.Change(new AddUserCommand("by certificate", "", NoPassword: true), new GrantRoleCommand("by certificate", "all"));
        fixture.AddUser("nobody");
        fixture.Enable();

        using var restored = EtcdFixture.Restore(EtcdFixture.Save(fixture));
        var (before, after) = (fixture.Store.Auth, restored.Store.Auth);
        Assert.Equal((before.IsEnabled, before.Revision, 4), (after.IsEnabled, after.Revision, after.Users.Count));
        Assert.Equal(
            before.Users.Values.Select(user => $"{user.Name} {user.PasswordHash} {user.NoPassword} {string.Join(',', user.Roles)}"),
            after.Users.Values.Select(user => $"{user.Name} {user.PasswordHash} {user.NoPassword} {string.Join(',', user.Roles)}"));
        Assert.Equal(before.Roles.Keys, after.Roles.Keys);
        Assert.All(before.Roles.Values, role => Assert.Equal(role.Permissions.AsEnumerable(), after.Roles[role.Name].Permissions));
        Assert.Equal(KeyspaceLimits.AuthFeatureLevel, restored.Store.FeatureLevel);
    }

    [Fact]
    [CheckTier]
    public void Values_beyond_the_default_limit_are_restored_at_a_level_that_older_releases_refuse()
    {
        using var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
        var value = new byte[KeyspaceLimits.LargeRequestBytesMax];
        new Random(1).NextBytes(value);
        fixture.Do(new WriteCommand(new PutOperation(Text.Bytes("large"), value)));

        using var restored = EtcdFixture.Restore(EtcdFixture.Save(fixture));
        using var view = restored.Store.Pin();
        Assert.True(view.Range(new RangeOperation(KeyRange.All)).KeyValues.Single().Value.Span.SequenceEqual(value));
        Assert.Equal(KeyspaceLimits.LargeRequestsFeatureLevel, restored.Store.FeatureLevel);
    }

    [Fact]
    public void Keys_are_counted_though_a_file_holds_versions() => Seeded.ForAll(Cases, random =>
    {
        using var fixture = Drawn(random.Next(), 60);
        var saved = EtcdFixture.Save(fixture);
        using var file = EtcdFixture.OnDisk(saved);
        var contents = EtcdFixture.Check(saved);
        Assert.Equal((fixture.Store.Counts.Keys, fixture.Store.Counts.Leases, fixture.Store.Revision), (EtcdKeyCount.Of(file, contents, _ => { }), contents.Leases, contents.Revision));
    });

    [Fact]
    [CheckTier]
    public void Every_damaged_byte_is_found()
    {
        using var fixture = SnapshotFixture.Furnished();
        var saved = EtcdFixture.Save(fixture);
        for (var at = 0; at < saved.Length; at += at < 8192 + 1024 ? 1 : 7)
        {
            saved[at] ^= (byte)(1 << (at % 8));
            Assert.Throws<DamagedFileException>(() => EtcdFixture.Check(saved));
            saved[at] ^= (byte)(1 << (at % 8));
        }
        EtcdFixture.Check(saved);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(79)]
    [InlineData(4096)]
    [InlineData(12_287)]
    public void A_truncated_file_is_reported_as_truncated(int length)
    {
        using var fixture = SnapshotFixture.Furnished();
        var saved = EtcdFixture.Save(fixture);
        Assert.Throws<DamagedFileException>(() => EtcdFixture.Check(saved.AsSpan(0, length)));
        Assert.Throws<DamagedFileException>(() => EtcdFixture.Check(saved.AsSpan(0, length), skipHashCheck: true));
    }

    [Fact]
    public void A_database_without_its_hash_needs_the_explicit_option()
    {
        using var fixture = SnapshotFixture.Furnished();
        byte[] database = [.. EtcdFixture.Save(fixture).AsSpan(..^32), .. new byte[8192]];
        var refusal = Assert.Throws<LutraException>(() => EtcdFixture.Check(database));
        Assert.Contains("use skipHashCheck", refusal.Message, StringComparison.Ordinal);
        using var restored = EtcdFixture.Restore(database, skipHashCheck: true);
        AssertSame(fixture, restored);
    }

    [Fact]
    public void A_file_that_changes_while_it_is_read_is_not_restored()
    {
        using var fixture = SnapshotFixture.Furnished();
        var saved = EtcdFixture.Save(fixture);
        var contents = EtcdFixture.Check(saved);
        fixture.Put("later");
        using var other = EtcdFixture.OnDisk(EtcdFixture.Save(fixture));
        Assert.Contains("changed", Assert.Throws<LutraException>(() => EtcdFixture.Replay(contents, other, 0)).Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Files with valid hashes and valid pages that are not a history of keys must be refused too, with the declared exceptions.
    /// </summary>
    [Fact]
    public void Any_record_is_restored_or_refused() => Seeded.ForApplicable(Tier.Pick(100, full: 1000), random =>
    {
        using var fixture = Drawn(random.Next(), 30);
        var saved = EtcdFixture.Save(fixture);
        for (var damages = random.Next(1, 4); damages > 0; damages--)
            saved[8192 + random.Next(saved.Length - 8192 - 32)] = (byte)random.Next(256);
        SHA256.HashData(saved.AsSpan(..^32), saved.AsSpan(^32..));
        try
        {
            using var restored = EtcdFixture.Restore(saved);
            restored.All();
            restored.Hash();
            return true;
        }
        catch (Exception refused) when (refused is DiskException or LutraException)
        {
            // A declared exception.
            return false;
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_role_or_user_of_millions_of_empty_parts_takes_no_more_memory_than_its_bytes(bool isRole)
    {
        byte[] part = isRole ? [0x12, 0] : [0x1a, 0];
        byte[] value = [.. "\n\u0001r"u8, .. Enumerable.Repeat(part, 1_000_000).SelectMany(each => each)];
        var before = GC.GetAllocatedBytesForCurrentThread();
        var refused = Assert.Throws<FormatException>(() => isRole ? (object)EtcdRole.Read("r"u8, value) : EtcdUser.Read("r"u8, value));
        Assert.Contains("has more than 1000", refused.Message, StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, (4L * value.Length) + (1 << 20));
    }

    private static KeyspaceFixture Drawn(int seed, int commands)
    {
        var fixture = new KeyspaceFixture(KeyspaceFixture.Small, (ulong)(uint)seed) { Compresses = true };
        var draw = new RandomCommands(new Random(seed));
        for (var number = 0; number < commands; number++)
        {
            var key = draw.IdempotencyKey();
            fixture.Do(draw.Command(), key);
        }
        return fixture;
    }

    private static void AssertSame(KeyspaceFixture expected, KeyspaceFixture actual)
    {
        Assert.Equal(expected.All(), actual.All());
        Assert.Equal(expected.Store.Revision, actual.Store.Revision);
        Assert.Equal((expected.Store.Counts.Keys, expected.Store.Counts.Leases), (actual.Store.Counts.Keys, actual.Store.Counts.Leases));
        Assert.Equal(HashAt(expected, 0), HashAt(actual, 0));
        Assert.Equal(LeasesOf(expected), LeasesOf(actual));
    }

    private static uint HashAt(KeyspaceFixture fixture, long revision)
    {
        using var view = fixture.Store.Pin();
        return view.HashOfRevisions(new Revision(revision));
    }

    private static string LeasesOf(KeyspaceFixture fixture)
    {
        using var view = fixture.Store.Pin();
        return string.Join("; ", view.Leases(0, 1000).Select(lease => $"{lease} {string.Join(',', view.KeysOfLease(lease.Lease).Select(Convert.ToHexString))}"));
    }
}
