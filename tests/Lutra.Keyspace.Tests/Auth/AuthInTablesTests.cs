using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Tests.Auth.AuthFixture;

namespace Lutra.Keyspace.Tests.Auth;

/// <summary>Users and roles are ordinary state: durable, transferred, hashed, merged.</summary>
public sealed class AuthInTablesTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    public AuthInTablesTests()
    {
        fixture.AddRole("r", Read("a", "b"), Both("c"), Write("d", ""));
        fixture.AddRole("gone");
        fixture.AddUser("u", "gone", "r", "root");
        fixture.AddUser("left");
        fixture.Change(new AddUserCommand("certificate", "", NoPassword: true));
        fixture.Enable();
        fixture.Change(new DeleteUserCommand("left"), new DeleteRoleCommand("gone"));
    }

    [Fact]
    public void Users_and_roles_survive_a_restart_with_and_without_the_log()
    {
        var before = Show(fixture.Store.Auth);
        fixture.Restart();
        Assert.Equal(before, Show(fixture.Store.Auth));
        fixture.Flush();
        fixture.ReopenTables();
        Assert.Equal(before, Show(fixture.Store.Auth));
        Assert.Equal("on 16; certificate(no password) root[root] u[r,root]; r[read a-b, both c, write d-]", before);
        Assert.Equal(LutraError.UserRequired, ErrorOf(fixture.Do(new WriteCommand(Text.Put("k")))));
    }

    [Fact]
    public void Users_and_roles_are_part_of_a_transfer()
    {
        fixture.Flush();
        using var other = new KeyspaceFixture(seed: 2);
        other.AddUser("of another life");
        other.Install(fixture);
        Assert.Equal(Show(fixture.Store.Auth), Show(other.Store.Auth));
        Assert.Equal(fixture.Hash(), other.Hash());
    }

    [Fact]
    public void Users_and_roles_are_part_of_the_state_hash()
    {
        HashSet<UInt128> seen = [fixture.Hash()];
        AuthCommand[] commands =
        [
            new AddUserCommand("n", Hash, false), new GrantRoleCommand("n", "r"), new SetPasswordCommand("n", Hash.Replace("05", "06", StringComparison.Ordinal)), new AddRoleCommand("s"),
            new GrantPermissionCommand("s", Read("a")), new GrantPermissionCommand("s", Write("a")), new RevokePermissionCommand("s", Text.Key("a")),
            new RevokeRoleCommand("n", "r"), new DeleteUserCommand("n"), new DeleteRoleCommand("s"), new DisableAuthCommand(), new EnableAuthCommand(),
        ];
        foreach (var command in commands)
        {
            fixture.Change(command);
            Assert.True(seen.Add(fixture.Hash()), $"{command} left no trace.");
        }
    }

    [Fact]
    public void A_full_merge_drops_deleted_users_and_roles()
    {
        fixture.Merge();
        fixture.Merge();
        Assert.DoesNotContain(fixture.TableEntries(), entry => entry.Key.AsSpan().SequenceEqual(AuthRecords.KeyOf(TableKeys.Users, "left")));
        Assert.Single(fixture.TableEntries(), entry => entry.Key.AsSpan().SequenceEqual(AuthRecords.KeyOf(TableKeys.Users, "u")));
    }

    [Fact]
    public void Auth_entries_make_the_same_state_on_another_node()
    {
        var state = fixture.Store.Auth;
        var again = AuthState.Create(state.IsEnabled, state.Revision, state.Users.Values, state.Roles.Values.Select(role => role with { Permissions = [.. role.Permissions.Reverse()] }));
        Assert.Equal(Show(state), Show(again));
        Assert.Equal(Flat(state), Flat(again));
        Assert.Empty(AuthTable.EntriesOf(AuthState.Initial));
        Assert.Throws<FormatException>(() => AuthState.Create(true, 5, [new UserAccount("u", "plain", false, [])], []));
        Assert.Throws<FormatException>(() => AuthState.Create(true, 5, [], [new RoleAccount("r", [Read("b", "a")])]));
    }

    [Fact]
    public void A_pinned_view_shows_the_users_of_its_revision()
    {
        using var view = fixture.Store.Pin();
        var before = Show(fixture.Store.Auth);
        fixture.Change(new DeleteUserCommand("u"));
        Assert.Equal(before, Show(view.Auth));
    }

    public void Dispose() => fixture.Dispose();

    private static string[] Flat(AuthState state) => [.. AuthTable.EntriesOf(state).Select(entry => Convert.ToHexString(entry.Key) + Convert.ToHexString(entry.Value))];

    private static string Show(AuthState state)
    {
        var users = state.Users.Values.Select(user => user.Name + (user.NoPassword ? "(no password)" : $"[{string.Join(',', user.Roles)}]"));
        var roles = state.Roles.Values.Select(role => $"{role.Name}[{string.Join(", ", role.Permissions.Select(Show))}]");
        return $"{(state.IsEnabled ? "on" : "off")} {state.Revision}; {string.Join(' ', users)}; {string.Join(' ', roles)}";
    }

    private static string Show(Permission permission)
    {
        var kind = permission.Kind switch { PermissionKind.Read => "read", PermissionKind.Write => "write", _ => "both" };
        return $"{kind} {Text.From(permission.Range.From)}{(permission.Range.End is { } end ? "-" + Text.From(end) : "")}";
    }
}
