using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Tests.Auth.AuthFixture;

namespace Lutra.Keyspace.Tests.Auth;

/// <summary>etcd's rules for changes of users and roles.</summary>
public sealed class AuthChangeTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new();

    private AuthState Auth => fixture.Store.Auth;

    [Fact]
    public void A_new_store_has_authentication_disabled_at_auth_revision_1()
    {
        Assert.False(Auth.IsEnabled);
        Assert.Equal(1ul, Auth.Revision);
        Assert.Empty(Auth.Users);
    }

    [Fact]
    public void Every_auth_change_raises_the_auth_revision_and_uses_no_revision()
    {
        fixture.AddRole("r", Read("a"));
        fixture.AddUser("u", "r");
        Assert.Equal(5ul, Auth.Revision);
        fixture.Change(new RevokePermissionCommand("r", Text.Key("a")), new RevokeRoleCommand("u", "r"), new SetPasswordCommand("u", Hash), new DeleteUserCommand("u"));
        Assert.Equal(9ul, Auth.Revision);
        Assert.Equal(new Revision(1), fixture.Store.Revision);
    }

    [Fact]
    public void Unchanged_state_and_enabling_keep_the_auth_revision()
    {
        fixture.AddRole("r", Read("a"));
        fixture.AddUser("u", "r");
        var before = Auth.Revision;
        fixture.Change(new GrantRoleCommand("u", "r"), new GrantPermissionCommand("r", Read("a")), new DisableAuthCommand());
        Assert.Equal(before, Auth.Revision);
        fixture.Enable();
        Assert.Equal(before + 2, Auth.Revision);
        fixture.Change(new EnableAuthCommand());
        Assert.Equal(before + 2, Auth.Revision);
        fixture.Change(new DisableAuthCommand());
        Assert.Equal(before + 3, Auth.Revision);
    }

    [Fact]
    public void Authentication_needs_a_user_root_with_the_role_root()
    {
        Refused(LutraError.RootUserMissing, new EnableAuthCommand());
        fixture.AddUser("root");
        Refused(LutraError.RootRoleMissing, new EnableAuthCommand());
        fixture.AddRole("r");
        fixture.Change(new GrantRoleCommand("root", "r"));
        Refused(LutraError.RootRoleMissing, new EnableAuthCommand());
        fixture.Change(new GrantRoleCommand("root", "root"), new EnableAuthCommand());
        Assert.True(Auth.IsEnabled);
    }

    [Fact]
    public void Missing_and_duplicate_users_and_roles_are_refused()
    {
        fixture.AddRole("r");
        fixture.AddUser("u");
        Refused(LutraError.UserExists, new AddUserCommand("u", Hash, false));
        Refused(LutraError.RoleExists, new AddRoleCommand("r"));
        Refused(LutraError.UserNotFound, new DeleteUserCommand("x"));
        Refused(LutraError.UserNotFound, new SetPasswordCommand("x", Hash));
        Refused(LutraError.UserNotFound, new GrantRoleCommand("x", "r"));
        Refused(LutraError.RoleNotFound, new GrantRoleCommand("u", "x"));
        Refused(LutraError.UserNotFound, new RevokeRoleCommand("x", "r"));
        Refused(LutraError.RoleNotGranted, new RevokeRoleCommand("u", "r"));
        Refused(LutraError.RoleNotFound, new DeleteRoleCommand("x"));
        Refused(LutraError.RoleNotFound, new GrantPermissionCommand("x", Read("a")));
        Refused(LutraError.RoleNotFound, new RevokePermissionCommand("x", Text.Key("a")));
        Refused(LutraError.PermissionNotGranted, new RevokePermissionCommand("r", Text.Key("a")));
    }

    [Fact]
    public void While_authentication_is_enabled_root_cannot_be_locked_out()
    {
        fixture.AddRole("root");
        fixture.Enable();
        Refused(LutraError.AuthChangeRefused, new DeleteUserCommand("root"));
        Refused(LutraError.AuthChangeRefused, new RevokeRoleCommand("root", "root"));
        Refused(LutraError.AuthChangeRefused, new DeleteRoleCommand("root"));
        fixture.Change(new DisableAuthCommand(), new DeleteRoleCommand("root"), new DeleteUserCommand("root"));
        Assert.Empty(Auth.Users);
    }

    [Fact]
    public void The_role_root_is_granted_without_having_been_added()
    {
        fixture.AddUser("admin", "root");
        Assert.True(Auth.Users["admin"].IsRoot);
        Assert.Empty(Auth.Roles);
    }

    [Fact]
    public void Deleting_a_role_revokes_it_from_all_users()
    {
        fixture.AddRole("r");
        fixture.AddRole("s");
        fixture.AddUser("a", "r", "s");
        fixture.AddUser("b", "s");
        fixture.Change(new DeleteRoleCommand("s"));
        Assert.Equal(["r"], Auth.Users["a"].Roles);
        Assert.Empty(Auth.Users["b"].Roles);
    }

    [Fact]
    public void A_permission_for_the_same_range_is_replaced_and_for_another_added()
    {
        fixture.AddRole("r", Read("b"), Read("a"), Read("a", "c"), Read("a", ""), Write("a"));
        Assert.Equal([Write("a"), Read("a", ""), Read("a", "c"), Read("b")], Auth.Roles["r"].Permissions);
        fixture.Change(new RevokePermissionCommand("r", Text.Range("a", "")));
        Assert.Equal([Write("a"), Read("a", "c"), Read("b")], Auth.Roles["r"].Permissions);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("", "")]
    [InlineData("b", "b")]
    [InlineData("b", "a")]
    public void A_permission_for_no_range_is_refused(string from, string? end)
    {
        fixture.AddRole("r");
        Refused(LutraError.AuthChangeRefused, new GrantPermissionCommand("r", Read(from, end)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOe")]
    [InlineData("$2x$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW")]
    [InlineData("$2a$03$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW")]
    public void A_password_that_is_no_bcrypt_hash_is_refused(string hash) =>
        Refused(LutraError.InvalidArgument, new AddUserCommand("u", hash, false));

    [Fact]
    public void Names_are_text_of_at_most_1024_bytes()
    {
        fixture.AddUser(new string('é', 512));
        Refused(LutraError.TooLarge, new AddUserCommand(new string('é', 512) + "x", Hash, false));
        Refused(LutraError.InvalidArgument, new AddUserCommand("", Hash, false));
        Refused(LutraError.InvalidArgument, new AddRoleCommand(""));
        Assert.NotNull(AuthRules.Check(new AddRoleCommand("\ud800")));
    }

    [Fact]
    public void Names_are_in_the_order_of_their_bytes()
    {
        fixture.AddUser("\U0001F9A6");
        fixture.AddUser("\uFFFD");
        fixture.AddUser("z");
        fixture.AddUser("Z");
        Assert.Equal(["Z", "z", "\uFFFD", "\U0001F9A6"], Auth.Users.Keys);
    }

    [Fact]
    [Reaches("keyspace: token of old password")]
    public void A_token_is_granted_only_while_nothing_was_changed_since_the_password_was_seen()
    {
        Refused(LutraError.AuthNotEnabled, new GrantTokenCommand("root", "abcdefghijklmnop", 1));
        fixture.Enable();
        fixture.AddUser("u");
        var seen = Auth.Revision;
        var granted = Assert.IsType<GrantTokenResult>(fixture.DoAs(Caller.Inside, new GrantTokenCommand("u", "abcdefghijklmnop", seen)).Result);
        Assert.Equal($"abcdefghijklmnop.{fixture.Log.Count}", granted.Token);
        Assert.Equal(seen, Auth.Revision);
        fixture.Change(new SetPasswordCommand("u", Hash));
        Refused(LutraError.AuthRevisionOld, new GrantTokenCommand("u", "abcdefghijklmnop", seen));
        Refused(LutraError.UserNotFound, new GrantTokenCommand("x", "abcdefghijklmnop", Auth.Revision));
    }

    [Fact]
    public void Token_changes_are_reported_as_events()
    {
        fixture.Enable();
        fixture.AddUser("u");
        fixture.Store.TakeAuthEvents();
        fixture.Change(new GrantTokenCommand("u", "abcdefghijklmnop", Auth.Revision), new SetPasswordCommand("u", Hash), new DeleteUserCommand("u"), new DisableAuthCommand());
        Assert.Equal(
            [new TokenIssued("u", $"abcdefghijklmnop.{fixture.Log.Count - 3}"), new UserTokensRevoked("u"), new UserTokensRevoked("u"), new AllTokensRevoked()],
            fixture.Store.TakeAuthEvents().Select(one => one is TokenIssued issued ? issued with { Login = default } : one));
        Assert.Empty(fixture.Store.TakeAuthEvents());
    }

    public void Dispose() => fixture.Dispose();

    private void Refused(LutraError error, AuthCommand command)
    {
        var before = (Auth.Revision, fixture.Store.Revision);
        Assert.Equal(error, ErrorOf(fixture.DoAs(Caller.Inside, command)));
        Assert.Equal(before, (Auth.Revision, fixture.Store.Revision));
    }
}
