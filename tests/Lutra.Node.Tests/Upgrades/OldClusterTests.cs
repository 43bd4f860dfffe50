using System.Text;
using Lutra.Keyspace.Model;

namespace Lutra.Node.Tests.Upgrades;

/// <summary>The upgrade from any release: all members are stopped, and started with this one.</summary>
public sealed class OldClusterTests : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-old-cluster-").FullName;
    private readonly List<LutraNode> nodes = [];

    public static TheoryData<string> Releases => [.. RecordedReleases.Since("0.1.0")];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [CheckTier]
    [MemberData(nameof(Releases))]
    public async Task Three_killed_members_start_with_all_their_data_and_accept_writes(string release)
    {
        await RecordedReleases.ExtractAsync(release, folder);
        var single = await StartAsync(new LutraNodeOptions { Directory = folder });
        string[] addresses = [.. Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}")];
        var members = await Task.WhenAll(addresses.Select((address, at) => StartAsync(new LutraNodeOptions
        {
            Label = $"{at + 1}",
            Directory = Path.Combine(folder, "cluster"),
            Address = address,
            Peers = addresses,
            ListenForPeers = true,
        })));
        await members[0].Host.Writes.WaitForFeatureLevelAsync(KeyspaceLimits.FeatureLevel, CancellationToken.None);

        // Only 0.11.0 and later create a cluster with limits, and an upgrade adds none.
        Assert.Equal(Version.Parse(release) >= new Version(0, 11), members[0].Host.Keyspace.HasDefaultLimits);

        // The single node was given the same keys, and OldDataTests knows their values.
        var expected = await ContentsAsync(single);
        Assert.InRange(expected.Length, 303, int.MaxValue);
        foreach (var member in members)
        {
            Assert.Equal(expected, await ContentsAsync(member));
            var lease = await member.LeaseAsync(Assert.Single(await member.LeasesAsync()), withKeys: true);
            Assert.Equal("leased", Encoding.UTF8.GetString(Assert.Single(lease.Keys).Span));
            Assert.NotEqual(0ul, await member.CheckPasswordAsync("alice", "secret"));
            Assert.Equal("readers", Assert.Single((await member.Users.UserAsync("alice")).Roles));
        }

        var last = default(Revision);
        foreach (var member in members)
            last = (await member.PutAsync("new", "today")).Revision;
        foreach (var member in members)
        {
            Assert.Equal(3, (await member.GetAsync("new"))?.Version);
            Assert.Equal(members[0].HashOfRevisions(last).Hash, member.HashOfRevisions(last).Hash);
        }
    }

    private static async Task<(string Key, string Value, long Version)[]> ContentsAsync(LutraNode node)
    {
        var all = await node.RangeAsync(new RangeOperation(KeyRange.All));
        return [.. all.KeyValues.Select(Contents)];

        static (string, string, long) Contents(KeyValue found)
        {
            var key = Encoding.UTF8.GetString(found.Key.Span);

            // The cluster and the single node were given different random values under this key.
            return (key, key == "large" ? $"{found.Value.Length} bytes" : found.Text(), found.Version);
        }
    }

    private async Task<LutraNode> StartAsync(LutraNodeOptions options)
    {
        var node = await LutraNode.StartAsync(options);
        lock (nodes)
            nodes.Add(node);
        await node.WaitUntilReadyAsync();
        return node;
    }
}
