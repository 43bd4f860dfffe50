using System.Security.Cryptography;
using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Raft;

namespace Lutra.Node.Tests.Upgrades;

/// <summary>
/// How each replicated command is treated. Add rows, but do not change those of a released command: members of different releases must
/// apply the same log alike.
/// </summary>
public sealed class CommandTraitsTests
{
    // The feature level of the latest release, and a hash of the entries of all rows up to that level.
    private const uint ReleasedLevel = 7;
    private const string ReleasedHash = "2c3cedb24416881f";

    private const string AwaitsAuth = "Not all members have confirmed support for authentication yet.";
    private const string AwaitsAlarms = "Not all members have confirmed support for alarms yet.";
    private const string AwaitsFollowing = "Following needs release 0.4.0";
    private const string AwaitsAccounts = "Applying accounts needs release 0.5.0";
    private const string AwaitsQuotas = "A quota for a prefix needs release 0.6.0";
    private const string AwaitsHistory = "A record of the history's limits needs release 0.12.0";
    private const string AwaitsClaims = "An issuer with subject_claim or a nested groups_claim needs release 0.6.0";

    private static readonly PutOperation Put = new("k"u8.ToArray(), "v"u8.ToArray());
    private static readonly DeleteOperation Delete = new(KeyRange.Single(Put.Key));
    private static readonly RangeOperation Get = new(KeyRange.Single(Put.Key));
    private static readonly GrantLeaseCommand BoundLease = new(1, 10) { IsBound = true };
    private static readonly GrantTokenCommand Login = new("u", "abcdefgh", 1);
    private static readonly ReplaceAccountsCommand Accounts = new(1, [], [], []);
    private static readonly IssuerSettings Provider = new("https://example.com", "lutra");

    private static readonly Row[] Table =
    [
        new(new WriteCommand(Put), 1, "full frozen standby"),
        new(new WriteCommand(Delete), 1, "frozen standby"),
        new(new WriteCommand(Get), 1, "standby"),
        new(new WriteCommand(Then()), 1, "standby"),
        new(new WriteCommand(Then(Get)), 1, "standby"),
        new(new WriteCommand(Then(Get, Delete)), 1, "frozen standby"),
        new(new WriteCommand(Then(Get) with { Else = [Put] }), 1, "full frozen standby"),
        new(new WriteCommand(Then(Then(Get))), 1, "frozen standby"),
        new(new WriteCommand(Then(Then(Put))), 1, "full frozen standby"),
        new(new CompactCommand(new Revision(1)), 1, "frozen standby"),
        new(new SetFeatureLevelCommand(1), 1, ""),
        new(new RetiredCommand(), 1, ""),
        new(new WriteCommand(Put) { IsRevert = true }, 8, "full frozen standby"),
        new(new CompactCommand(new Revision(1), CompactionCause.LackOfRoom), 8, "frozen standby", AwaitsHistory),
        new(new CompactCommand(new Revision(1), CompactionCause.SizeLimit), 8, "frozen standby", AwaitsHistory),
        new(new RevertProgressCommand(new(1, 2), IsFinished: true), 8, "frozen standby", AwaitsHistory),
        new(new SetFeatureLevelCommand(8) { WithDefaultLimits = true }, 8, "", AwaitsHistory),

        new(new GrantLeaseCommand(1, 10), 1, "full frozen standby"),
        new(BoundLease, 4, "full frozen standby"),
        new(new RevokeLeaseCommand(1), 1, "frozen standby"),
        new(new RevokeLeaseCommand(1, Term: 2), 1, "frozen standby"),
        new(new CheckpointLeasesCommand(2, []), 1, "standby"),

        new(new AlarmCommand(new Alarm(1, AlarmKind.Corrupt), Raises: true), 3, "standby", AwaitsAlarms),
        new(new AlarmCommand(new Alarm(1, AlarmKind.Corrupt), Raises: false), 3, "", AwaitsAlarms),

        new(new EnableAuthCommand(), 2, "standby", AwaitsAuth),
        new(new DisableAuthCommand(), 2, "standby", AwaitsAuth),
        new(new AddUserCommand("u", "", NoPassword: true), 2, "standby", AwaitsAuth),
        new(new DeleteUserCommand("u"), 2, "standby", AwaitsAuth),
        new(new SetPasswordCommand("u", ""), 2, "standby", AwaitsAuth),
        new(new GrantRoleCommand("u", "r"), 2, "standby", AwaitsAuth),
        new(new RevokeRoleCommand("u", "r"), 2, "standby", AwaitsAuth),
        new(new AddRoleCommand("r"), 2, "standby", AwaitsAuth),
        new(new DeleteRoleCommand("r"), 2, "standby", AwaitsAuth),
        new(new GrantPermissionCommand("r", new(PermissionKind.Read, Get.Range)), 2, "standby", AwaitsAuth),
        new(new RevokePermissionCommand("r", Get.Range), 2, "standby", AwaitsAuth),
        new(Login, 2, "", AwaitsAuth),
        new(Login with { IsHashed = true }, 7, "", "A hashed token needs release 0.6.0"),
        new(Accounts, 6, "standby", AwaitsAccounts),
        new(Trusting(Provider with { GroupsClaim = "groups" }), 6, "standby", AwaitsAccounts),
        new(Trusting(Provider with { GroupsClaim = "/a/b" }), 7, "standby", AwaitsClaims),
        new(Trusting(Provider with { SubjectClaim = "email" }) with { Quotas = [("p/", null)] }, 7, "standby", AwaitsClaims),
        new(Accounts with { Quotas = [("p/", null)] }, 7, "standby", AwaitsQuotas),

        new(new AttachCommand("source", 1), 5, "", AwaitsFollowing),
        new(new RequestComparisonCommand(), 5, "", AwaitsFollowing),
        new(new ComparedCommand(new(ComparisonOutcome.Equal, 1, 0, default)), 5, "", AwaitsFollowing),
        new(new TakeoverCommand(TakeoverAction.Begin), 5, "", AwaitsFollowing),
        new(new ChangesCommand(1, 1, 1, []), 5, "full", AwaitsFollowing),
        new(new LeasesCommand(1, []), 5, "", AwaitsFollowing),
        new(new AccountsCommand(1, false, 1, [], []), 5, "", AwaitsFollowing),
        new(new SourceCompactedCommand(1, 1), 5, "", AwaitsFollowing),
        new(new BeginCopyCommand(1, 1, ""), 5, "", AwaitsFollowing),
        new(new EndCopyCommand(1, 1, 0), 5, "", AwaitsFollowing),
        new(new DivergedCommand(1, ""), 5, "", AwaitsFollowing),
        new(new DiscardCommand(1, 1, ""), 5, "", AwaitsFollowing),
        new(new GiveUpCommand(1, 1, ""), 5, "", AwaitsFollowing),
        new(new ThawedCommand(1, 1), 5, "", AwaitsFollowing),
        new(new PromoteCommand(1, 1, 1), 5, "", AwaitsFollowing),
    ];

    // Null is the level at a node that has no replica yet.
    private static readonly uint?[] Levels = [null, .. Enumerable.Range(0, (int)KeyspaceLimits.FeatureLevel + 1).Select(n => (uint?)n)];

    private static IEnumerable<Row> Encodable => Table.Where(row => row.Command is not RetiredCommand);

    [Fact]
    public void Every_command_has_a_row()
    {
        var commands = typeof(Command).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Command)) && !type.IsAbstract);
        var missing = commands.Except(Table.Select(row => row.Command.GetType())).Select(type => type.Name).ToArray();
        Assert.True(missing.Length == 0, $"The table lacks {string.Join(", ", missing)}. CONTRIBUTING.md shows how to add a command.");
    }

    [Fact]
    public void A_released_level_gets_no_new_command_and_no_other_bytes()
    {
        var released = Encodable.Where(row => row.Level <= ReleasedLevel).SelectMany(row => CommandCodec.Encode(default, row.Command));
        var hash = Convert.ToHexStringLower(SHA256.HashData([.. released]))[..16];
        Assert.True(hash == ReleasedHash, $"""
            The entries up to level {ReleasedLevel} have changed. A new command or field needs a higher level, or it stops older members.
            Set {nameof(ReleasedHash)} to {hash} only if every release of that level can read them.
            """);
    }

    [Fact]
    public void Every_command_is_applied_without_an_exception() => Assert.All(Encodable, row =>
    {
        var keyspace = EmptyKeyspace.Open();
        Command[] log = [new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel), row.Command];
        foreach (var command in log)
        {
            var index = keyspace.Applied.Index.Next;
            keyspace.Apply(new Entry(index, new Term(1), EntryKind.Command, CommandCodec.Encode(default, command)), wantResult: true);
            keyspace.Publish();
            Assert.Equal(index, keyspace.Applied.Index);
        }
    });

    [Fact]
    public void Only_grants_and_the_changes_of_a_source_grow_the_store_outside_the_quotas_of_prefixes()
    {
        var uncounted = Table.Where(row => CommandTraits.Of(row.Command) is { Grows: true, Operation: null });
        Assert.Equal([typeof(GrantLeaseCommand), typeof(ChangesCommand)], uncounted.Select(row => row.Command.GetType()).Distinct());
    }

    [Fact]
    public void Every_command_has_rules_that_its_example_passes() =>
        Assert.All(Table, row => Assert.Null(CommandRules.Check(default, row.Command, KeyspaceLimits.OperationsMax)));

    [Fact]
    public void Every_command_is_read_back() => Assert.All(Encodable, row =>
    {
        var encoded = CommandCodec.Encode(default, row.Command);
        var decoded = CommandCodec.Decode(encoded).Command;
        Assert.IsType(row.Command.GetType(), decoded);
        Assert.Equal(encoded, CommandCodec.Encode(default, decoded));
    });

    [Fact]
    public void An_entry_has_the_level_of_its_command_or_the_higher_one_of_its_caller() => Assert.All(Encodable, row =>
    {
        Assert.Equal(row.Level, LevelOfEntry(row.Command, Caller.Nobody));
        Assert.Equal(Math.Max(row.Level, 2), LevelOfEntry(row.Command, Caller.Inside));
        Assert.Equal(Math.Max(row.Level, 2), LevelOfEntry(row.Command, Caller.User("u", 1)));
        Assert.Equal(Math.Max(row.Level, 6), LevelOfEntry(row.Command, Caller.External("ci", "job", [])!.Value));
    });

    [Fact]
    public void Full_frozen_and_standby_clusters_refuse_what_the_table_says() => Assert.All(Table, row =>
    {
        List<string> refusing = [];
        if (AlarmState.None.With(new Alarm(1, AlarmKind.NoSpace)).Check(row.Command) is not null)
            refusing.Add("full");
        if (AlarmState.None.With(new Alarm(1, AlarmKind.Corrupt)).Check(row.Command) is not null)
            refusing.Add("frozen");
        if (CommandTraits.Of(row.Command).IsRefusedOnStandby)
            refusing.Add("standby");
        Assert.Equal(row.RefusedBy, string.Join(' ', refusing));
        Assert.Equal(refusing.Contains("full"), Growth.Needs(row.Command));
    });

    [Fact]
    public void The_gate_admits_only_what_all_members_can_read() => Assert.All(Encodable, row => Assert.All(Levels, level =>
    {
        var gate = new FeatureGate(level);
        var readable = Math.Max(level ?? Feature.Alarms.Level, 1);
        if (row.Level <= readable || row.GateRefusal is null)
        {
            Assert.InRange(LevelOfEntry(gate.Admit(row.Command), Caller.Nobody), 1u, readable);
            return;
        }

        var refusal = Assert.Throws<LutraException>(() => gate.Admit(row.Command));
        Assert.Equal(LutraError.Unavailable, refusal.Error);
        Assert.StartsWith(row.GateRefusal, refusal.Message, StringComparison.Ordinal);
    }));

    [Fact]
    public void The_gate_gives_leases_and_tokens_the_newest_form_that_all_members_read() => Assert.All(Levels, level =>
    {
        var gate = new FeatureGate(level);
        var hashed = Login with { RandomPart = TokenText.HashOf(Login.RandomPart), IsHashed = true };
        Assert.Equal(BoundLease with { IsBound = level >= 4 }, gate.Admit(BoundLease));
        if (gate.AllowsCallers)
            Assert.Equal(level >= 7 ? hashed : Login, gate.Admit(Login));
    });

    [Fact]
    public void The_gate_does_not_walk_a_transaction_whose_depth_is_not_checked_yet()
    {
        var command = new WriteCommand(Enumerable.Range(0, 200_000).Aggregate(Then(), (inner, _) => Then(inner)));
        Assert.Same(command, new FeatureGate(1).Admit(command));
    }

    private static TransactionOperation Then(params Operation[] operations) => new([], [.. operations], []);

    private static ReplaceAccountsCommand Trusting(IssuerSettings issuer) => Accounts with { Issuers = [("ci", new("ci", issuer, []))] };

    private static uint LevelOfEntry(Command command, Caller caller)
    {
        var entry = new Storage.Bytes.ByteReader(CommandCodec.Encode(new CommandEnvelope(default, 0, Caller: caller), command));
        return CommandHeader.Read(ref entry).FeatureLevel;
    }

    /// <param name="Command">A valid example.</param>
    /// <param name="Level">The feature level that a reader needs.</param>
    /// <param name="RefusedBy">The clusters that refuse it, in the order "full frozen standby". A full one refuses what grows.</param>
    /// <param name="GateRefusal">How the error begins below that level; null if the command is never refused for its level.</param>
    private sealed record Row(Command Command, uint Level, string RefusedBy, string? GateRefusal = null);
}
