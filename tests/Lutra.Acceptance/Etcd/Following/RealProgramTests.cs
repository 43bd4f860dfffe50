using System.Net;
using System.Text.RegularExpressions;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Lutra.Acceptance.Clients;
using static Lutra.Acceptance.Etcd.Following.FollowTests;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>Unchanged programs move from three members of etcd to three nodes of Lutra, which take etcd's addresses.</summary>
[FullTier]
public sealed partial class RealProgramTests
{
    private const string Namespace = "default";

    [Fact]
    public async Task The_API_server_of_Kubernetes_loses_no_write_and_does_not_list_again()
    {
        Tools.Require(KubernetesServer.Program);
        await using var etcd = await RealEtcd.StartAsync(members: 3);
        await using var lutra = new LutraStore(3, $"--follow={etcd.Endpoints}") { Replaces = etcd };
        using var server = KubernetesServer.Start(etcd.Folder, etcd.Urls);
        await server.ReadyAsync();
        await lutra.FollowAsync();

        var version = (await server.Client.CoreV1.ListNamespacedConfigMapAsync(Namespace)).ResourceVersion();
        var (lists, created, last) = (await CacheListsAsync(server), 0, int.MaxValue);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        var writing = Task.Run(async () =>
        {
            for (; created <= Volatile.Read(ref last); Interlocked.Increment(ref created))
                await CreateAsync(server, $"map-{created}");
            await CreateAsync(server, "end");
        });
        var watching = WatchAsync(server.Client, version, limit.Token);
        await MoveAsync(etcd, lutra);
        Volatile.Write(ref last, Volatile.Read(ref created) + 20);
        await writing;

        // The API server ends its clients' watches if it has to list again.
        Assert.Equal(Enumerable.Range(0, created).Select(number => $"map-{number}"), await watching);
        Assert.Equal(lists, await CacheListsAsync(server));
        var stored = new RangeOperation(KeyRange.Prefix("/registry/configmaps/default/map-"u8.ToArray()), CountOnly: true);
        Assert.Equal(created, (await lutra.Client.RangeAsync(stored)).Count);
    }

    [Fact]
    public async Task Patroni_does_not_fail_over()
    {
        Tools.Require("patroni");
        Tools.Require("psql");
        if (PatroniNode.Programs is null)
            Tools.Missing("PostgreSQL is not in /usr/lib/postgresql", "psql");
        await using var etcd = await RealEtcd.StartAsync(members: 3);
        await using var lutra = new LutraStore(3, $"--follow={etcd.Endpoints}") { Replaces = etcd };
        await lutra.FollowAsync();
        var folder = Directory.CreateTempSubdirectory("lutra-patroni-").FullName;
        try
        {
            using var primary = PatroniNode.Start("one", folder, etcd.Addresses);
            await etcd.UntilAsync(async () => await etcd.Client.GetAsync("/service/otters/leader") is not null);
            using var replica = PatroniNode.Start("two", folder, etcd.Addresses);
            await etcd.UntilAsync(() => Task.FromResult(primary.Sql("SELECT state FROM pg_stat_replication") == (0, "streaming")));
            var (leader, started) =
                (await etcd.Client.GetAsync("/service/otters/leader"), primary.Sql("SELECT pg_postmaster_start_time()"));

            await MoveAsync(etcd, lutra);

            // Once a lease of the same length has expired, Patroni's has been renewed in Lutra.
            await lutra.Client.PutAsync("clock", "1", TimeSpan.FromSeconds(35));
            await lutra.UntilAsync(async () => await lutra.Client.GetAsync("clock") is null);
            Assert.True(leader!.CreateRevision == (await lutra.Client.GetAsync("/service/otters/leader"))?.CreateRevision, primary.Output);
            Assert.True(started == primary.Sql("SELECT pg_postmaster_start_time()"), primary.Output);
            Assert.Equal(((0, "f"), (0, "t")), (primary.Sql("SELECT pg_is_in_recovery()"), replica.Sql("SELECT pg_is_in_recovery()")));
        }
        finally
        {
            // PostgreSQL's processes still write when they notice that their parent is gone.
            await Poll.UntilAsync(() => Processes.Tool.Run("rm", "-rf", folder).ExitCode == 0);
        }
    }

    private static async Task MoveAsync(RealEtcd etcd, LutraStore lutra)
    {
        Assert.Matches("^0 .*accepts writes", Line(await lutra.RunAsync("follow", "takeover", "--yes")));
        etcd.KillAll();
    }

    /// <summary>How often the API server has filled each of its caches.</summary>
    private static async Task<string[]> CacheListsAsync(KubernetesServer server)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(server.Client.BaseUri, "metrics"));
        await server.Client.Credentials.ProcessHttpRequestAsync(request, CancellationToken.None);
        using var response = await server.Client.HttpClient.SendAsync(request);
        string[] lines = [.. Initializations().Matches(await response.Content.ReadAsStringAsync()).Select(line => line.Value)];
        Assert.NotEmpty(lines);
        return lines;
    }

    private static async Task<List<string>> WatchAsync(Kubernetes client, string after, CancellationToken limit)
    {
        var names = new List<string>();
        var changes = client.CoreV1.WatchListNamespacedConfigMapAsync(Namespace, resourceVersion: after, cancellationToken: limit);
        await foreach (var (_, map) in changes)
        {
            if (map.Name() == "end")
                break;
            names.Add(map.Name());
        }

        return names;
    }

    private static Task CreateAsync(KubernetesServer server, string name) => server.UntilAsync(
        async () =>
        {
            try
            {
                await server.Client.CoreV1.CreateNamespacedConfigMapAsync(new V1ConfigMap { Metadata = new() { Name = name } }, Namespace);
            }
            catch (HttpOperationException done) when (done.Response.StatusCode == HttpStatusCode.Conflict)
            {
                // An earlier attempt succeeded, but its response was lost.
            }

            return true;
        },
        $"able to create {name}");

    [GeneratedRegex("^apiserver_watch_cache_initializations_total.*$", RegexOptions.Multiline)]
    private static partial Regex Initializations();
}
