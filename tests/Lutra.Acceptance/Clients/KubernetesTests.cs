using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Lutra.Acceptance.Clients;

/// <summary>The unchanged API server of Kubernetes, with three Lutra nodes as its store.</summary>
public sealed class KubernetesTests : IAsyncLifetime
{
    private const string Namespace = "default";

    // More than 64 MiB together: the API server reads all objects of a kind at once to fill its cache.
    private const int Objects = 80;
    private const int ObjectSizeBytes = 900_000;

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-kubernetes-").FullName;
    private RealCluster? stores;
    private KubernetesServer? server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        server?.Dispose();
        if (stores is not null)
            await stores.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task The_API_server_works_over_its_own_restart_and_the_loss_of_a_node()
    {
        Tools.Require(KubernetesServer.Program);
        stores = await RealCluster.StartAsync(3);
        server = KubernetesServer.Start(folder, stores.Urls);
        await server.ReadyAsync();

        await ApplyCustomResourcesAsync(server);
        await Parallel.ForAsync(0, Objects, async (at, cancellation) =>
            await server.Client.CoreV1.CreateNamespacedConfigMapAsync(Map($"large-{at:d2}", ObjectSizeBytes), Namespace, cancellationToken: cancellation));
        var version = await ListInPagesAsync(server.Client);

        // A watch goes on while the leader is lost.
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(180));
        var seen = NamesAsync(server.Client, version, until: "last", limit.Token);
        await CreateAsync(server, "first");
        stores.Process(await stores.LeaderAsync()).Kill();
        await CreateAsync(server, "last");
        Assert.Equal(["first", "last"], await seen);

        // Another API server reads everything and then answers from its cache.
        server.Dispose();
        server = KubernetesServer.Start(folder, stores.Urls);
        await server.ReadyAsync();
        V1ConfigMapList cached = new();
        await server.UntilAsync(
            async () =>
            {
                cached = await server.Client.CoreV1.ListNamespacedConfigMapAsync(Namespace, resourceVersion: "0");
                return true;
            },
            "able to fill its cache");
        Assert.Equal(Objects, cached.Items.Count(map => map.Name().StartsWith("large-", StringComparison.Ordinal) && map.Data["value"].Length == ObjectSizeBytes));
        seen = NamesAsync(server.Client, cached.ResourceVersion(), until: "new", limit.Token);
        await CreateAsync(server, "new");
        Assert.Equal(["new"], await seen);
    }

    /// <summary>A custom resource, and two clients that change the same object.</summary>
    private static async Task ApplyCustomResourcesAsync(KubernetesServer server)
    {
        await server.Client.ApiextensionsV1.CreateCustomResourceDefinitionAsync(KubernetesYaml.Deserialize<V1CustomResourceDefinition>("""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: otters.example.org}
            spec:
              group: example.org
              names: {kind: Otter, plural: otters}
              scope: Namespaced
              versions:
              - name: v1
                served: true
                storage: true
                schema: {openAPIV3Schema: {type: object, properties: {river: {type: string}}}}
            """));
        await server.UntilAsync(() => ApplyAsync("Sihl", "one"), "able to store the new kind");
        var refused = await Assert.ThrowsAsync<HttpOperationException>(() => ApplyAsync("Limmat", "two"));
        Assert.Equal(HttpStatusCode.Conflict, refused.Response.StatusCode);

        async Task<bool> ApplyAsync(string river, string manager)
        {
            var otter = new { apiVersion = "example.org/v1", kind = "Otter", metadata = new { name = "lu" }, river };
            await server.Client.CustomObjects.PatchNamespacedCustomObjectAsync(
                new V1Patch(otter, V1Patch.PatchType.ApplyPatch), "example.org", "v1", Namespace, "otters", "lu", fieldManager: manager);
            return true;
        }
    }

    /// <summary>Lists every object once, and returns the resource version of the list.</summary>
    private static async Task<string> ListInPagesAsync(Kubernetes client)
    {
        var names = new List<string>();
        V1ConfigMapList? page = null;
        do
        {
            page = await client.CoreV1.ListNamespacedConfigMapAsync(Namespace, limit: 30, continueParameter: page?.Continue());
            names.AddRange(page.Items.Select(map => map.Name()));
        }
        while (!string.IsNullOrEmpty(page.Continue()));
        Assert.Equal(Enumerable.Range(0, Objects).Select(at => $"large-{at:d2}"), names.Where(name => name.StartsWith("large-", StringComparison.Ordinal)));
        return page.ResourceVersion();
    }

    private static async Task<List<string>> NamesAsync(Kubernetes client, string after, string until, CancellationToken limit)
    {
        var names = new List<string>();
        await foreach (var (_, map) in client.CoreV1.WatchListNamespacedConfigMapAsync(Namespace, resourceVersion: after, cancellationToken: limit))
        {
            names.Add(map.Name());
            if (map.Name() == until)
                break;
        }

        return names;
    }

    private static Task CreateAsync(KubernetesServer server, string name) => server.UntilAsync(
        async () =>
        {
            try
            {
                await server.Client.CoreV1.CreateNamespacedConfigMapAsync(Map(name, 1), Namespace);
            }
            catch (HttpOperationException done) when (done.Response.StatusCode == HttpStatusCode.Conflict)
            {
                // An earlier attempt succeeded, but its response was lost.
            }

            return true;
        },
        $"able to create {name}");

    private static V1ConfigMap Map(string name, int sizeBytes) =>
        new() { Metadata = new V1ObjectMeta { Name = name }, Data = new Dictionary<string, string> { ["value"] = new('v', sizeBytes) } };
}
