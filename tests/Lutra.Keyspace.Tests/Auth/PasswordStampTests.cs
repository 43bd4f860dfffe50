using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Auth;

/// <summary>Commands that were admitted before users or roles changed, and are applied afterwards.</summary>
public sealed class PasswordStampTests : IDisposable
{
    private readonly KeyspaceFixture store = new();

    public PasswordStampTests()
    {
        store.AddRole("writer", AuthFixture.Write("k"));
        store.AddUser("alice", "writer");
        store.Enable();
    }

    public void Dispose() => store.Dispose();

    [Fact]
    public void Other_users_and_roles_do_not_matter() =>
        Assert.Equal((null, null), After(new AddRoleCommand("other"), new SetPasswordCommand("root", "")));

    [Fact]
    public void A_revoked_role_applies_at_once() => Assert.Equal((null, LutraError.Denied), After(new RevokeRoleCommand("alice", "writer")));

    [Fact]
    public void A_new_password_refuses_them() => Assert.Equal(
        (LutraError.AuthRevisionOld, LutraError.AuthRevisionOld), After(new SetPasswordCommand("alice", AuthFixture.Hash.Replace("CC", "DD", StringComparison.Ordinal))));

    [Fact]
    public void Deleting_the_user_refuses_them() =>
        Assert.Equal((LutraError.AuthRevisionOld, LutraError.AuthRevisionOld), After(new DeleteUserCommand("alice")));

    [Fact]
    public void No_stamp_is_used_before_every_member_knows_them() => Assert.Equal(store.As("alice"), store.Store.CallerOf("alice", store.Store.Auth));

    private (LutraError? Login, LutraError? Put) After(params AuthCommand[] changes)
    {
        store.Do(new SetFeatureLevelCommand(KeyspaceLimits.PasswordStampFeatureLevel));
        var alice = store.Store.CallerOf("alice", store.Store.Auth);
        store.Change(changes);
        return (
            store.DoAs(Caller.Inside, new GrantTokenCommand("alice", "abcdefghijklmnop", alice.AuthRevision)).Refusal?.Error,
            store.DoAs(alice, new WriteCommand(Text.Put("k"))).Refusal?.Error);
    }
}
