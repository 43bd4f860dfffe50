using System.Net;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Etcd;

/// <summary>Lutra nodes behind a link named etcd, started with the options of etcd's unit file.</summary>
public sealed class ThreeLutrasAsEtcd() : EtcdTarget(ClusterOptions.Etcd(3))
{
    public static string CreateLink(string folder)
    {
        var link = Path.Combine(folder, "etcd");
        File.CreateSymbolicLink(link, LutraProcess.Program is [var installed] ? installed : Path.Combine(AppContext.BaseDirectory, "lutra"));
        return link;
    }

    private protected override RealCluster Create(ClusterOptions chosen)
    {
        var cluster = new RealCluster(chosen);
        cluster.Program = [CreateLink(cluster.Folder)];
        return cluster;
    }
}

public sealed class StartedAsEtcd(ThreeLutrasAsEtcd cluster) : IClassFixture<ThreeLutrasAsEtcd>
{
    [Fact]
    public async Task Three_nodes_start_with_the_flags_of_etcd_and_are_one_cluster()
    {
        cluster.Require();
        await new Etcdctl(cluster, cluster.Endpoints[0]).PrintAsync("put", "name", "otter");
        Assert.Equal("name\notter", await new Etcdctl(cluster, cluster.Endpoints[2]).PrintAsync("get", "name"));
        var members = (await new Etcdctl(cluster).JsonAsync("member", "list")).GetProperty("members").EnumerateArray().ToArray();
        Assert.Equal(["1", "2", "3"], members.Select(member => member.GetProperty("name").GetString()).Order());
        Assert.Equal(cluster.Endpoints.Select(endpoint => $"http://{endpoint}").Order(), members.Select(member => member.GetProperty("clientURLs")[0].GetString()).Order());

        // Peers have their own address, where clients are not served.
        var peer = members[0].GetProperty("peerURLs")[0].GetString();
        Assert.DoesNotContain(peer!["http://".Length..], cluster.Endpoints);
        using var http = new HttpClient();
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync($"{peer}/health")).StatusCode);
    }

    [Fact]
    public void The_link_says_which_etcd_it_is_and_refuses_what_it_cannot_do()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-as-etcd-").FullName;
        try
        {
            var etcd = ThreeLutrasAsEtcd.CreateLink(folder);
            var (code, said) = Tool.Run(etcd, "--version");
            Assert.Equal(0, code);
            Assert.StartsWith("etcd Version: 3.6.", said, StringComparison.Ordinal);
            (code, said) = Tool.Run(etcd, "--discovery=http://localhost:1", "--force-new-cluster");
            Assert.Equal(2, code);
            Assert.Contains("--discovery is not supported: list the nodes with --initial-cluster", said, StringComparison.Ordinal);
            Assert.Contains("--force-new-cluster is not supported", said, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
