using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Raft;

namespace Lutra.Keyspace.Tests;

public sealed class EntryTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new();

    private static Entry At(ulong index, EntryKind kind, byte[] payload, ulong term = 1) => new(new LogIndex(index), new Term(term), kind, payload);

    private static Configuration Members(params ulong[] nodes) => new(
        nodes.Select(node => new Member(new MemberId(node), new NodeId(node), $"{node}", $"peer{node}:1", $"client{node}:2", MemberRole.Voter)), []);

    [Fact]
    public void Empty_entries_and_configurations_are_applied_and_use_no_revision()
    {
        Assert.Empty(fixture.Store.Configuration.Members);
        fixture.Append(default, EntryKind.Empty);
        Assert.Equal(default, fixture.Append(Members(1, 2, 3).Encode(), EntryKind.Configuration));
        Assert.Equal([1ul, 2, 3], fixture.Store.Configuration.Members.Select(member => member.Id.Value));
        Assert.Equal(new LogPosition(new LogIndex(2), new Term(1)), fixture.Store.Applied);
        Assert.Equal(1, fixture.Store.Revision.Value);
    }

    [Fact]
    public void The_configuration_a_cluster_began_with_is_part_of_the_state_before_any_entry()
    {
        fixture.Store.Begin(Members(1, 2));
        Assert.Equal(2, fixture.Store.Configuration.Members.Length);
        fixture.Append(default, EntryKind.Empty);
        fixture.Flush();
        fixture.ReopenTables();
        Assert.Equal(2, fixture.Store.Configuration.Members.Length);
        using var view = fixture.Store.Pin();
        Assert.Equal(2, view.ConfigurationAt(LogIndex.Zero).Members.Length);
        Assert.Throws<InvalidOperationException>(() => fixture.Store.Begin(Members(3)));
    }

    [Fact]
    public void The_configuration_is_known_as_of_every_position_that_tables_may_be_carried_over_from()
    {
        fixture.Append(Members(1).Encode(), EntryKind.Configuration);
        fixture.Flush();
        fixture.Append(default, EntryKind.Empty);
        fixture.Append(Members(1, 2).Encode(), EntryKind.Configuration);
        using var view = fixture.Store.Pin();
        using var set = fixture.Tables.PinTables();
        Assert.Single(view.ConfigurationAt(set.Applied.Index).Members);
        Assert.Equal(2, view.ConfigurationAt(view.Applied.Index).Members.Length);
        Assert.Equal(2, fixture.Store.Configuration.Members.Length);
    }

    [Fact]
    public void C03_an_applied_entry_names_its_proposal_even_where_it_is_refused()
    {
        var payload = fixture.Encode(new WriteCommand(Text.Put("", "v")));
        Assert.Equal(CommandCodec.ReadProposal(payload), fixture.Append(payload).Proposal);
        var done = fixture.Encode(new CompactCommand(new Revision(1)));
        Assert.Equal(CommandCodec.ReadProposal(done), fixture.Append(done).Proposal);
    }

    [Fact]
    [Reaches("keyspace: invalid command applied")]
    public void Invalid_commands_are_refused_when_they_are_applied_too()
    {
        Assert.Equal(LutraError.InvalidArgument, fixture.Append(fixture.Encode(new WriteCommand(Text.Put("", "v")))).Refusal?.Error);
        var tooMany = new TransactionOperation([], [.. Enumerable.Range(0, 129).Select(i => Text.Put($"{i}"))], []);
        Assert.Equal(LutraError.TooLarge, fixture.Append(fixture.Encode(new WriteCommand(tooMany))).Refusal?.Error);
        var twice = new TransactionOperation([], [Text.Put("k"), Text.Put("k")], []);
        Assert.Equal(LutraError.InvalidArgument, fixture.Append(fixture.Encode(new WriteCommand(twice))).Refusal?.Error);
        Assert.Equal(1, fixture.Store.Revision.Value);
    }

    [Theory]
    [InlineData(4, 129, false)]
    [InlineData(5, 32_768, true)]
    [InlineData(5, 32_769, false)]
    public void The_feature_level_decides_how_many_operations_are_applied(uint level, int count, bool isApplied)
    {
        fixture.Do(new SetFeatureLevelCommand(level));
        var puts = new TransactionOperation([], [.. Enumerable.Range(0, count).Select(i => Text.Put($"{i}"))], []);
        Assert.Equal(isApplied ? null : LutraError.TooLarge, fixture.Append(fixture.Encode(new WriteCommand(puts))).Refusal?.Error);
        Assert.Equal(isApplied ? count : 0, fixture.Store.Counts.Keys);
    }

    [Fact]
    public void An_entry_of_a_later_build_stops_the_node_and_names_the_level_it_needs()
    {
        var payload = fixture.Encode(new CompactCommand(new Revision(1)));
        payload[2] = 99;
        var exception = Assert.Throws<UnsupportedEntryException>(() => fixture.Append(payload));
        Assert.Equal(99u, exception.RequiredLevel);
        Assert.Contains("Entry 1@1 of the log cannot be applied: it requires feature level 99", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_feature_level_beyond_this_build_stops_the_node()
    {
        var exception = Assert.Throws<UnsupportedEntryException>(() => fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel + 1)));
        Assert.Equal(KeyspaceLimits.FeatureLevel + 1, exception.RequiredLevel);
        Assert.Equal(0u, fixture.Store.FeatureLevel);
    }

    [Fact]
    public void The_feature_level_is_in_the_log()
    {
        Assert.Equal(0u, fixture.Store.FeatureLevel);
        Assert.Null(fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel)).Refusal);
        Assert.Equal(KeyspaceLimits.FeatureLevel, fixture.Store.FeatureLevel);
    }

    [Fact]
    public void Bytes_that_are_no_command_or_no_configuration_stop_the_node()
    {
        Assert.Null(Assert.Throws<UnsupportedEntryException>(() => fixture.Append(new byte[] { 1, 2, 3 })).RequiredLevel);
        using var other = new KeyspaceFixture();
        Assert.Throws<UnsupportedEntryException>(() => other.Append(new byte[] { 9 }, EntryKind.Configuration));
        using var third = new KeyspaceFixture();
        Assert.Throws<UnsupportedEntryException>(() => third.Append(new byte[] { 1 }, (EntryKind)9));
    }

    [Fact]
    public void L13_entries_are_applied_in_order_without_a_gap()
    {
        Assert.Throws<InvalidOperationException>(() => fixture.Store.Apply(At(2, EntryKind.Empty, []), false));
        fixture.Store.Apply(At(1, EntryKind.Empty, [], term: 3), false);
        Assert.Throws<InvalidOperationException>(() => fixture.Store.Apply(At(1, EntryKind.Empty, [], term: 3), false));
        Assert.Throws<InvalidOperationException>(() => fixture.Store.Apply(At(2, EntryKind.Empty, [], term: 2), false));
        fixture.Store.Apply(At(2, EntryKind.Empty, [], term: 3), false);
    }

    [Fact]
    public void C06_the_time_of_the_log_never_goes_back()
    {
        fixture.Put("x");
        fixture.TimeMillis = 5;
        fixture.Put("x");
        Assert.Equal(1_000_000, fixture.Store.LogTimeMillis);
    }

    [Fact]
    public void Error_numbers_on_disk_never_change()
    {
        // Stored responses and the messages of peers contain these numbers.
        const string released =
            "0 InvalidArgument, 1 TooLarge, 2 KeyNotFound, 3 Compacted, 4 FutureRevision, 5 LeaseNotFound, 6 IdempotencyKeyReused, "
            + "8 Unavailable, 9 Overloaded, 10 NoSpace, 11 OutcomeUnknown, 12 Stopped, 13 Denied, 14 LeaseExists, 15 MemberNotFound, "
            + "16 MemberExists, 17 ChangeRefused, 18 UserRequired, 19 InvalidToken, 20 LoginFailed, 21 AuthRevisionOld, "
            + "22 AuthNotEnabled, 23 UserNotFound, 24 UserExists, 25 RoleNotFound, 26 RoleExists, 27 RoleNotGranted, "
            + "28 PermissionNotGranted, 29 RootUserMissing, 30 RootRoleMissing, 31 AuthChangeRefused, 32 Corrupt, 33 ReadOnly, "
            + "34 QuotaExceeded";
        var today = string.Join(", ", Enum.GetValues<LutraError>().Select(error => $"{(int)error} {error}"));
        Assert.StartsWith(released, today, StringComparison.Ordinal);
    }

    public void Dispose() => fixture.Dispose();
}
