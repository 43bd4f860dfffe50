using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Tests.Auth;

/// <summary>A caller that was authenticated before a sign-out is what a member forwards while it is behind.</summary>
public sealed class SignOutTests(AuthNode auth) : IClassFixture<AuthNode>
{
    private readonly PutOperation put = new(Encoding.UTF8.GetBytes(auth.Name()), "v"u8.ToArray());

    private LutraNode Node => auth.Node;

    [Fact]
    public async Task The_log_refuses_a_write_from_before_the_sign_out_and_other_sessions_go_on()
    {
        var (ending, other) = (await auth.LoginAsync("both"), await auth.LoginAsync("both"));
        using var authenticator = new Authenticator(new AuthOptions());
        var client = Node.Clients.Open("client");
        var ended = await authenticator.AuthenticateAsync(Node, client, new() { Token = ending }, showsData: true, default);
        var going = await authenticator.AuthenticateAsync(Node, client, new() { Token = other }, showsData: true, default);
        var revision = Node.Auth.Revision;

        Assert.True(await Node.Host.Users.ChangeSessionAsync(ending, ends: true, default));

        Assert.Equal(LutraError.InvalidToken, (await Assert.ThrowsAsync<LutraException>(() => ended.PutAsync(put).AsTask())).Error);
        Assert.Empty((await going.RangeAsync(new RangeOperation(KeyRange.Single(put.Key)))).KeyValues);
        Assert.Null(Node.Auth.CheckRead(going.Caller, KeyRange.Single(put.Key)));
        await going.PutAsync(put);
        Assert.Equal(revision, Node.Auth.Revision);
    }

    [Fact]
    public async Task Replacing_the_user_does_not_bring_the_session_back()
    {
        var token = await auth.LoginAsync("writer");
        var (account, behind) = (Node.Auth.Users["writer"], Node.As(Node.Host.Users.CallerOf("writer", Node.Auth)));
        await Node.Host.Users.ChangeSessionAsync(token, ends: true, default);

        var replace = new ReplaceAccountsCommand(Node.Auth.Revision, [("writer", account)], [], []);
        await Node.Host.Users.ReplaceAsync(replace, Caller.Inside, default);

        Assert.Equal(LutraError.AuthRevisionOld, (await Assert.ThrowsAsync<LutraException>(() => behind.PutAsync(put).AsTask())).Error);
    }

    [Fact]
    public void The_record_of_a_user_has_these_bytes()
    {
        var record = AuthRecords.Encode(new UserAccount("u", "", NoPassword: true, []) { SignOuts = 300 }, AuthRecords.Write);
        Assert.Equal("03" + "01" + "00" + "00" + "ac02", Convert.ToHexStringLower(record));
        Assert.Equal(300ul, AuthRecords.ReadUser("u", record)!.SignOuts);
    }
}
