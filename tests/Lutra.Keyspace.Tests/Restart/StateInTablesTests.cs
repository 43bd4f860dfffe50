using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Tests.Model;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests;

/// <summary>Every part of the state is restored from the tables alone, without the log (pitfall S03).</summary>
public sealed class StateInTablesTests : IDisposable
{
    private static readonly Configuration members = new(
        [new Member(new MemberId(3), new NodeId(4), "three", "peer:1", "client:2", MemberRole.Voter)], []);

    private readonly KeyspaceFixture before = new(KeyspaceFixture.Small);
    private readonly KeyspaceFixture carriedOver = new(KeyspaceFixture.Small, seed: 2);
    private readonly UInt128 hashBefore;

    public StateInTablesTests()
    {
        before.Append(members.Encode(), EntryKind.Configuration);
        before.Do(new SetFeatureLevelCommand(1));
        for (var i = 0; i < 60; i++)
        {
            before.TimeMillis += 10;
            before.Put($"k{i % 7}", $"{i}");
            if (i % 20 == 19)
                before.Flush();
        }

        before.Delete("k0");
        before.Compact(30);
        before.Do(new WriteCommand(Put("by nobody")));
        before.Do(new WriteCommand(Put("by key")), key: "once");
        hashBefore = before.Hash();
        before.Flush();
        carriedOver.Install(before);
        before.ReopenTables();
    }

    private void Both(Action<KeyspaceFixture> check)
    {
        check(before);
        check(carriedOver);
    }

    [Fact]
    public void S03_the_state_hash() => Both(fixture => Assert.Equal(hashBefore, fixture.Hash()));

    [Fact]
    public void S03_the_position_with_its_term() =>
        Both(fixture => Assert.Equal(new LogPosition(new LogIndex((ulong)before.Log.Count), new Term(1)), fixture.Store.Applied));

    [Fact]
    public void S03_the_configuration() => Both(fixture =>
    {
        Assert.Equal(members.Encode(), fixture.Store.Configuration.Encode());
        using var view = fixture.Store.Pin();
        Assert.Equal(members.Encode(), view.ConfigurationAt(view.Applied.Index).Encode());
    });

    [Fact]
    public void S03_revision_floor_feature_level_and_time() => Both(fixture =>
    {
        Assert.Equal(64, fixture.Store.Revision.Value);
        Assert.Equal(30, fixture.Store.CompactRevision.Value);
        Assert.Equal(1u, fixture.Store.FeatureLevel);
        Assert.Equal(1_000_600, fixture.Store.LogTimeMillis);
        Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => fixture.All(revision: 29)).Error);
    });

    [Fact]
    public void S03_keys_and_their_old_versions() => Both(fixture =>
    {
        Assert.Equal("k0=56 2/58/9", fixture.Get("k0", revision: 61));
        Assert.Equal("none", fixture.Get("k0"));
        Assert.Equal("k1=57 3/59/9", fixture.Get("k1"));
        Assert.Equal("k1=22 3/24/4", fixture.Get("k1", revision: 30));
    });

    [Fact]
    public void S03_idempotency_keys_and_their_answers() => Both(fixture =>
    {
        Assert.Equal("@64 put [none]", ResultText.Of(fixture.Do(new WriteCommand(Put("by key")), key: "once")));
        Assert.Equal(LutraError.IdempotencyKeyReused, KeyspaceFixture.Refused(fixture.Do(new WriteCommand(Put("other")), key: "once")).Error);
    });

    [Fact]
    public void S03_and_both_continue_alike()
    {
        Both(fixture =>
        {
            fixture.TimeMillis = 1_010_000;
            fixture.Put("k1", "more");
            fixture.Delete("by key");
            fixture.Flush();
        });
        Assert.Equal(before.Hash(), carriedOver.Hash());
        Assert.Equal("k1=more 3/65/10", carriedOver.Get("k1"));
    }

    [Fact]
    public void A_layout_of_a_later_build_is_refused()
    {
        var bytes = new ByteWriter();
        StateRecord.Initial.Write(bytes);
        var later = bytes.Written.ToArray();
        later[0] = 6;
        Assert.Contains("format 6", Assert.Throws<FormatException>(() => StateRecord.Read(later)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void F01_a_number_that_overflows_its_field_is_a_format_error()
    {
        var bytes = new ByteWriter();
        bytes.Byte(1);
        bytes.Varint((ulong)uint.MaxValue + 1);
        Assert.Throws<FormatException>(() => KeyVersion.Read(7, bytes.Written.ToArray()));

        bytes.Clear();
        bytes.Byte(1);
        for (var field = 0; field < 8; field++)
            bytes.Varint((ulong)uint.MaxValue + 1);
        Assert.Throws<FormatException>(() => StateRecord.Read(bytes.Written.ToArray()));
    }

    [Fact]
    public void F01_an_announced_number_of_results_allocates_nothing()
    {
        const int Announced = 1_000_000;
        var bytes = new ByteWriter();
        bytes.Byte(5);
        bytes.Varint(7L);
        bytes.Byte(1);
        bytes.Varint((long)Announced);
        bytes.Raw(new byte[10 * Announced]);
        var stored = bytes.Written.ToArray();
        var before = GC.GetAllocatedBytesForCurrentThread();
        var refused = Assert.Throws<FormatException>(() => OutcomeCodec.Read(stored));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Announced);
        Assert.Contains("unknown type", refused.Message, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        before.Dispose();
        carriedOver.Dispose();
    }
}
