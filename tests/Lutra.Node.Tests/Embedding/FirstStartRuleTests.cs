namespace Lutra.Node.Tests.Embedding;

/// <summary>What an embedded node without data is refused, and the ordinary procedures that it is not.</summary>
public sealed class FirstStartRuleTests : IDisposable
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-first-start-").FullName;

    private LutraNodeOptions First => new() { Directory = folder, Label = "first" };

    private LutraNodeOptions Second => First with { Label = "second" };

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Another_label_starts_empty_beside_a_stopped_store_only_on_request()
    {
        await WriteAsync(First);
        var refusal = await Assert.ThrowsAsync<IOException>(() => LutraNode.StartAsync(Second));
        Assert.Matches("start with Label first.*another Directory.*CreateCluster=true", refusal.Message);
        Assert.False(Directory.Exists(Path.Combine(folder, "second")));

        await WriteAsync(Second with { CreateCluster = true });
        await WriteAsync(First);
        await WriteAsync(Second);
    }

    [Fact]
    public async Task Replicas_and_nodes_in_memory_start_beside_a_stopped_store()
    {
        await WriteAsync(First);
        await WriteAsync(Second with { InMemory = true });
        var (own, other) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");
        await using var replica = await LutraNode.StartAsync(Second with { Address = own, Peers = [$"{own},{other}"] });
        Assert.False(replica.Stopped.IsCompleted);
    }

    [Fact]
    public async Task Another_label_starts_beside_a_running_store()
    {
        await using var running = await LutraNode.StartAsync(First);
        await running.WaitUntilReadyAsync();
        await running.PutAsync("name", "otter");
        await WriteAsync(Second);
    }

    [Fact]
    public async Task Only_a_member_accepts_cleartext_beside_its_secret_beyond_this_machine()
    {
        var port = LoopbackPorts.Next();
        var exposed = First with
        {
            Address = $"127.0.0.1:{port}",
            ListenForPeers = true,
            PeerListenAddress = $"0.0.0.0:{port}",
            PeerSecret = $"cleartext,{Secret}",
        };
        var refusal = await Assert.ThrowsAsync<IOException>(() => LutraNode.StartAsync(exposed));
        Assert.Contains("remove \"cleartext\" from PeerSecret", refusal.Message, StringComparison.Ordinal);

        await WriteAsync(exposed with { PeerSecret = null, InsecurePeers = true });
        await WriteAsync(exposed);
        await WriteAsync(exposed with { PeerSecret = Secret });
    }

    private static async Task WriteAsync(LutraNodeOptions options)
    {
        await using var node = await LutraNode.StartAsync(options);
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
    }
}
