using Lutra.Keyspace.Model;

namespace Lutra.Server.Tests.Auth;

/// <summary>A node refuses a write before the log only if it knows that its permissions are current.</summary>
public sealed class EarlyDenialTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-denial-").FullName;
    private readonly string[] peers = [$"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}"];

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    [FullTier]
    public async Task A_write_waits_for_a_majority_before_it_is_denied()
    {
        await using var node = await StartAsync(0);
        await using (await StartAsync(1))
        {
            AuthChange[] changes = [new AddUser("root", null), new GrantRole("root", "root"), new EnableAuth()];
            foreach (var change in changes)
                await node.Users.ChangeAsync(change);
        }

        var write = node.As(Caller.Nobody).PutAsync("a", "1").AsTask();
        await node.DisposeAsync();
        Assert.True((await Assert.ThrowsAsync<LutraException>(() => write)).Error is LutraError.Stopped or LutraError.Unavailable);
    }

    private Task<LutraNode> StartAsync(int index) => LutraNode.StartAsync(new LutraNodeOptions
    {
        Label = $"n{index}",
        Directory = folder,
        Address = peers[index],
        Peers = peers,
        ListenForPeers = true,
        SegmentSizeBytes = 4 * 1024 * 1024,
        RequestTimeoutMillis = 60_000,
    });
}
