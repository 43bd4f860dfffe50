using System.Runtime.CompilerServices;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;

namespace Lutra.Node.Tests.Auth;

/// <summary>Accounts change while the check of a password waits for its turn.</summary>
public sealed class ChangeDuringLoginTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-login-change-").FullName;

    [Theory]
    [InlineData("alice", LutraError.AuthRevisionOld)]
    [InlineData("root", null)]
    public async Task A_checked_password_gives_access_unless_it_was_replaced_meanwhile(string changedUser, LutraError? expected)
    {
        await using var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = folder, BcryptCost = 4, SegmentSizeBytes = 4 << 20, RequestTimeoutMillis = 120_000 });
        await node.WaitUntilReadyAsync();
        AuthChange[] accounts = [new AddUser("root", "old"), new GrantRole("root", "root"), new AddUser("alice", "old"), new EnableAuth()];
        foreach (var change in accounts)
            await node.Users.ChangeAsync(change);

        // The test occupies the only turn of the node's queue. A change to a given hash needs none.
        var queue = new PasswordQueue(runningMax: 1);
        QueueOf(PasswordsOf(node.Host.Users)) = queue;
        using var changed = new ManualResetEventSlim();
        var turn = queue.RunAsync("", node.Clients.Embedded, () => changed.Wait(TimeSpan.FromMinutes(2)), default).AsTask();
        var check = node.CheckPasswordAsync("alice", "old").AsTask();
        await node.Users.ChangeAsync(new SetPasswordHash(changedUser, PasswordHashing.KeepOrHash("new", stored: null, cost: 4)));
        changed.Set();

        Assert.True(await turn);
        Assert.Equal(expected, node.Auth.CheckUser(Caller.User("alice", await check))?.Error);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "passwords")]
    private static extern ref PasswordHashing PasswordsOf(UserHandler users);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "queue")]
    private static extern ref PasswordQueue QueueOf(PasswordHashing passwords);
}
