namespace Lutra.Node.Tests.Embedding;

/// <summary>Automatic membership of embedded replicas, with real sockets and files.</summary>
public sealed class ScalingTests : IAsyncLifetime
{
    private const string Old = "0123456789abcdef0123456789abcdef-old";
    private const string New = "0123456789abcdef0123456789abcdef-new";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-scaling-").FullName;
    private readonly string[] addresses = [.. Enumerable.Range(0, 5).Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
    private readonly LutraNode?[] nodes = new LutraNode?[5];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopFromAsync(0);
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [CheckTier]
    public async Task Replicas_scale_rotate_their_secret_and_replace_an_empty_directory()
    {
        for (var index = 0; index < 3; index++)
            await StartAsync(index, 3, Old);
        await UntilVotersAsync(3);
        await nodes[0]!.PutAsync("name", "otter");

        await DeployAsync(5, $"{Old},{New}");
        await DeployAsync(3, New);
        await DeployAsync(5, New);
        await nodes[0]!.StopAsync();
        Directory.Delete(Path.Combine(folder, "n0"), recursive: true);
        await StartAsync(0, 5, New);
        await UntilVotersAsync(5);

        foreach (var node in nodes)
            Assert.Equal("otter"u8.ToArray(), (await node!.GetAsync("name"))!.Value.ToArray());
    }

    private async Task DeployAsync(int replicas, string secret)
    {
        var surplus = StopFromAsync(replicas);
        for (var index = replicas - 1; index >= 0; index--)
        {
            await (nodes[index]?.StopAsync() ?? Task.CompletedTask);
            var node = await StartAsync(index, replicas, secret);
            await Poll.UntilAsync(() => node.Standing is { Role: NodeRole.Follower or NodeRole.Leader, LeaderMember: not 0 });
        }

        await surplus;
        await UntilVotersAsync(replicas);
    }

    private Task StopFromAsync(int index) => Task.WhenAll(nodes.Skip(index).Select(node => node?.StopAsync() ?? Task.CompletedTask));

    private Task UntilVotersAsync(int count) => Poll.ValueAsync(
        async () => (await nodes[0]!.MembersAsync()).Members,
        members => members.Length == count && !members.Any(member => member.IsLearner) && members.Any(member => member.IsLeader));

    private async Task<LutraNode> StartAsync(int index, int replicas, string secret) => nodes[index] = await LutraNode.StartAsync(new LutraNodeOptions
    {
        Label = $"n{index}",
        Directory = folder,
        Address = addresses[index],
        Peers = addresses[..replicas],
        ListenForPeers = true,
        PeerSecret = secret,
        AutoMembership = true,
        SegmentSizeBytes = 4 * 1024 * 1024,
        RequestTimeoutMillis = 120_000,
    });
}
