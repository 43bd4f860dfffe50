using System.Collections.Immutable;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Tests.Auth.AuthFixture;

namespace Lutra.Keyspace.Tests.Auth;

/// <summary>Permissions are checked when the entry is applied, against the state just before it.</summary>
public sealed class AuthDecisionTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new();

    public AuthDecisionTests()
    {
        fixture.AddRole("reader", Read("r", "s"));
        fixture.AddRole("writer", Write("w", "x"));
        fixture.AddUser("reader", "reader");
        fixture.AddUser("writer", "writer");
        fixture.AddUser("both", "reader", "writer");
        fixture.AddUser("nothing");
        fixture.Put("r1", "secret");
        fixture.Put("w1", "old");
        fixture.Enable();
    }

    [Fact]
    public void While_authentication_is_disabled_every_caller_may_do_everything()
    {
        fixture.Change(new DisableAuthCommand());
        Assert.Null(fixture.DoAs(Caller.Nobody, new WriteCommand(Text.Put("x"))).Refusal);
        Assert.Null(fixture.DoAs(Caller.User("who", 0), new CompactCommand(new Revision(2))).Refusal);
    }

    [Fact]
    public void Anonymous_callers_may_do_nothing_and_the_node_and_root_everything()
    {
        Command[] commands = [new WriteCommand(Text.Put("x")), new CompactCommand(fixture.Store.Revision), new GrantLeaseCommand(5, 10), new AddRoleCommand("n"), new RevokeLeaseCommand(5)];
        foreach (var command in commands)
            Assert.Equal(LutraError.UserRequired, Error(Caller.Nobody, command));
        foreach (var command in commands)
            Assert.Null(Error(fixture.As("root"), command));
        fixture.Change(new DeleteRoleCommand("n"));
        foreach (var command in commands.Where(command => command is not CompactCommand))
            Assert.Null(Error(Caller.Inside, command));
    }

    [Theory]
    [InlineData("w1", null)]
    [InlineData("w", null)]
    [InlineData("x", LutraError.Denied)]
    [InlineData("r1", LutraError.Denied)]
    public void A_put_needs_write_permission_for_its_key(string key, LutraError? error) =>
        Assert.Equal(error, Error(fixture.As("writer"), new WriteCommand(Text.Put(key))));

    [Fact]
    public void A_put_that_returns_the_previous_value_needs_read_permission()
    {
        var put = new PutOperation(Text.Bytes("w1"), Text.Bytes("v"), ReturnPrevious: true);
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(put)));
        Assert.Equal("w1=old 3/3/1", fixture.Get("w1"));
        fixture.Change(new GrantPermissionCommand("writer", Both("w1")));
        Assert.Null(Error(fixture.As("writer"), new WriteCommand(put)));
    }

    [Fact]
    public void A_delete_that_returns_previous_values_needs_read_permission()
    {
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(new DeleteOperation(Text.Range("w", "x"), ReturnPrevious: true))));
        Assert.Null(Error(fixture.As("writer"), new WriteCommand(new DeleteOperation(Text.Range("w", "x")))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(new DeleteOperation(Text.Range("w", "x\0")))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(new DeleteOperation(Text.Range("w", "")))));
    }

    public static TheoryData<string, TransactionOperation> Forbidden
    {
        get
        {
            var secret = new Compare(Text.Key("r1"), CompareTarget.Value, CompareResult.Equal, Value: Text.Bytes("s"));
            ImmutableArray<Operation> fine = [Text.Put("w2")];
            var data = new TheoryData<string, TransactionOperation>
            {
                { "compare", new([secret], fine, []) },
                { "then reads", new([], [Text.Get("r1")], []) },
                { "else reads", new([], fine, [Text.Get("r1")]) },
                { "else, not taken, writes", new([], fine, [Text.Put("x1")]) },
                { "else deletes", new([], fine, [Text.Delete("x1")]) },
                { "previous value", new([], [new PutOperation(Text.Bytes("w1"), Text.Bytes(""), ReturnPrevious: true)], []) },
                { "previous values", new([], [new DeleteOperation(Text.Range("w", "x"), ReturnPrevious: true)], []) },
                { "range of compare", new([new Compare(Text.Range("r", "s"), CompareTarget.Version, CompareResult.Equal)], fine, []) },
            };
            foreach (var row in data.ToArray())
                data.Add("nested: " + row.Data.Item1, new([], [new TransactionOperation([], [], [row.Data.Item2])], []));
            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Forbidden))]
    public void All_of_a_transaction_must_be_allowed_at_any_depth_on_both_branches(string what, TransactionOperation transaction)
    {
        Assert.NotEmpty(what);
        var before = fixture.Store.Revision;
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(transaction)));
        Assert.Equal(before, fixture.Store.Revision);
        Assert.Null(Error(fixture.As("root"), new WriteCommand(transaction)));
    }

    [Fact]
    public void Permissions_of_several_roles_add_up()
    {
        fixture.AddRole("low", Both("k", "m"));
        fixture.AddRole("high", Both("m", "p"));
        fixture.AddRole("one", Both("p"));
        fixture.AddUser("three", "low", "high", "one");
        Assert.Null(Error(fixture.As("three"), new WriteCommand(new DeleteOperation(Text.Range("k", "p\0")))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("three"), new WriteCommand(new DeleteOperation(Text.Range("k", "p\0\0")))));
        fixture.Change(new RevokeRoleCommand("three", "high"));
        Assert.Equal(LutraError.Denied, Error(fixture.As("three"), new WriteCommand(new DeleteOperation(Text.Range("k", "p\0")))));
    }

    [Fact]
    public void A_put_on_a_lease_needs_write_permission_for_all_its_keys()
    {
        Assert.Null(Error(fixture.As("root"), new GrantLeaseCommand(7, 10)));
        Assert.Null(Error(fixture.As("writer"), new WriteCommand(Text.Put("w2", lease: 7))));
        Assert.Null(Error(fixture.As("root"), new WriteCommand(Text.Put("x", lease: 7))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(Text.Put("w2", lease: 7))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(new TransactionOperation([], [], [Text.Put("w2", lease: 7)]))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new RevokeLeaseCommand(7)));
        Assert.Null(Error(fixture.As("root"), new WriteCommand(Text.Delete("x"))));
        Assert.Null(Error(fixture.As("writer"), new RevokeLeaseCommand(7)));
        Assert.Equal("none", fixture.Get("w2"));
    }

    [Fact]
    public void Any_user_grants_leases_only_root_compacts_and_changes_users()
    {
        Assert.Null(Error(fixture.As("nothing"), new GrantLeaseCommand(7, 10)));
        Assert.Null(Error(fixture.As("nothing"), new RevokeLeaseCommand(7)));
        Assert.Equal(LutraError.Denied, Error(fixture.As("both"), new CompactCommand(fixture.Store.Revision)));
        Assert.Equal(LutraError.Denied, Error(fixture.As("both"), new AddUserCommand("x", Hash, false)));
        Assert.Equal(LutraError.Denied, Error(fixture.As("both"), new DisableAuthCommand()));
        Assert.Equal(LutraError.Denied, Error(fixture.As("both"), new SetPasswordCommand("both", Hash)));
        Assert.True(fixture.Store.Auth.IsEnabled);
    }

    [Fact]
    public void A_caller_of_an_older_auth_revision_may_do_nothing_not_even_as_root()
    {
        var (writer, root) = (fixture.As("writer"), fixture.As("root"));
        fixture.AddUser("another");
        Assert.Equal(LutraError.AuthRevisionOld, Error(writer, new WriteCommand(Text.Put("w1"))));
        Assert.Equal(LutraError.AuthRevisionOld, Error(root, new WriteCommand(Text.Put("w1"))));
        Assert.Equal(LutraError.AuthRevisionOld, Error(root, new AddRoleCommand("more")));
        Assert.Equal(LutraError.AuthRevisionOld, Error(root, new GrantLeaseCommand(7, 10)));
    }

    [Fact]
    public void A_revocation_applies_to_every_later_entry()
    {
        // In one batch, before anything is published: the state that readers still see does not count.
        var caller = Caller.User("writer", fixture.Store.Auth.Revision + 1);
        fixture.Append(Encode(Caller.Inside, new RevokeRoleCommand("writer", "writer")), publish: false);
        Assert.Equal(LutraError.Denied, ErrorOf(fixture.Append(Encode(caller, new WriteCommand(Text.Put("w1", "late"))))));
        Assert.Equal("w1=old 3/3/1", fixture.Get("w1"));
    }

    [Fact]
    public void A_deleted_user_may_do_nothing()
    {
        fixture.Change(new DeleteUserCommand("writer"));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new WriteCommand(Text.Put("w1"))));
        Assert.Equal(LutraError.Denied, Error(fixture.As("writer"), new GrantLeaseCommand(7, 10)));
    }

    [Fact]
    public void A_stored_result_is_returned_only_to_permitted_callers()
    {
        var get = new WriteCommand(new TransactionOperation([], [Text.Get("r1")], []));
        Assert.Null(fixture.DoAs(fixture.As("reader"), get, "key").Refusal);
        Assert.Null(fixture.DoAs(fixture.As("reader"), get, "key").Refusal);
        Assert.Equal(LutraError.Denied, ErrorOf(fixture.DoAs(fixture.As("writer"), get, "key")));
        Assert.Equal(LutraError.UserRequired, ErrorOf(fixture.DoAs(Caller.Nobody, get, "key")));
        fixture.Change(new RevokeRoleCommand("reader", "reader"));
        Assert.Equal(LutraError.Denied, ErrorOf(fixture.DoAs(fixture.As("reader"), get, "key")));
    }

    [Fact]
    public void A_denied_request_may_be_repeated_under_the_same_key_later()
    {
        var put = new WriteCommand(Text.Put("x1", "v"));
        Assert.Equal(LutraError.Denied, ErrorOf(fixture.DoAs(fixture.As("writer"), put, "key")));
        fixture.Change(new GrantPermissionCommand("writer", Write("x1")));
        Assert.Null(fixture.DoAs(fixture.As("writer"), put, "key").Refusal);
    }

    [Fact]
    public void Commands_of_the_leader_itself_need_no_user()
    {
        Assert.Null(Error(fixture.As("root"), new GrantLeaseCommand(7, 10)));
        Assert.Null(Error(Caller.Nobody, new CheckpointLeasesCommand(1, [new LeaseRemaining(7, 3)])));
        Assert.Null(Error(Caller.Nobody, new RevokeLeaseCommand(7, Term: 1)));
        Assert.Null(Error(Caller.Nobody, new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel)));
    }

    [Fact]
    public void Users_see_themselves_and_their_roles_and_root_sees_all()
    {
        var auth = fixture.Store.Auth;
        Assert.Null(auth.CheckLookAtUser(fixture.As("reader"), "reader"));
        Assert.Equal(LutraError.Denied, auth.CheckLookAtUser(fixture.As("reader"), "writer")?.Error);
        Assert.Null(auth.CheckLookAtUser(fixture.As("root"), "writer"));
        Assert.Null(auth.CheckLookAtRole(fixture.As("both"), "writer"));
        Assert.Equal(LutraError.Denied, auth.CheckLookAtRole(fixture.As("reader"), "writer")?.Error);
        Assert.Equal(LutraError.UserRequired, auth.CheckLookAtRole(Caller.Nobody, "writer")?.Error);
        Assert.Null(auth.CheckLookAtRole(fixture.As("root"), "writer"));
    }

    [Fact]
    public void A_deleted_user_may_not_see_its_former_role()
    {
        fixture.Change(new DeleteUserCommand("both"));
        Assert.Equal(LutraError.Denied, fixture.Store.Auth.CheckLookAtRole(fixture.As("both"), "writer")?.Error);
    }

    public void Dispose() => fixture.Dispose();

    private LutraError? Error(Caller caller, Command command) => ErrorOf(fixture.DoAs(caller, command));

    private byte[] Encode(Caller caller, Command command) =>
        CommandCodec.Encode(new CommandEnvelope(new ProposalId(7, (ulong)fixture.Log.Count), fixture.TimeMillis, Caller: caller), command);
}
