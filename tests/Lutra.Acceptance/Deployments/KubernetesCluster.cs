using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Lutra.Acceptance.Clients;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Deployments;

/// <summary>The real API server and controller manager with a <see cref="PodRunner"/>, and a shell in which helm and kubectl use them.</summary>
internal sealed class KubernetesCluster : IAsyncDisposable
{
    public const string Namespace = "default";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly ProcessFolder folder = new();
    private NamespaceNetwork? network;
    private RealCluster? store;
    private KubernetesServer? server;
    private PodRunner? runner;

    /// <summary>The shell's working directory.</summary>
    public string Home => folder.Path;

    public IKubernetes Api => server!.Client;

    /// <inheritdoc cref="NamespaceNetwork.Bridge"/>
    public string Bridge => network!.Bridge;

    public PodRunner Runner => runner!;

    public Container FirstPod => Runner.Pods[0].Container;

    /// <summary>A container with no credentials, in which /home is <see cref="Home"/>.</summary>
    public Container Client => FirstPod with { User = "0:0", Variables = [], Mounts = [(Runner.Containers.Names, "/names", true), (Home, "/home", true)] };

    /// <summary>The forms of a name that a pod's DNS search list resolves.</summary>
    public static string[] SpellingsOf(string name) => [name, $"{name}.{Namespace}", $"{name}.{Namespace}.svc", $"{name}.{Namespace}.svc.cluster.local"];

    public async Task StartAsync()
    {
        foreach (var tool in new[] { KubernetesServer.Program, "kube-controller-manager", "helm", "kubectl" })
            Tools.Require(tool);
        network = NamespaceNetwork.Create(PodRunner.Addresses);
        store = await RealCluster.StartAsync(1);
        server = KubernetesServer.Start(Home, store.Urls);
        await server.ReadyAsync();
        await File.WriteAllTextAsync(Path.Combine(Home, "kubeconfig"), server.Kubeconfig);
        Directory.CreateSymbolicLink(Path.Combine(Home, "deploy"), Path.Combine(Repository.Root(), "deploy"));
        folder.Add(LutraProcess.Run(
            ["kube-controller-manager", $"--kubeconfig={Home}/kubeconfig", "--secure-port=0", "--leader-elect=false",
                "--controllers=statefulset,job,serviceaccount,pvc-protection,disruption,garbagecollector"]));
        await server.UntilAsync(async () => await Api.CoreV1.ReadNamespacedServiceAccountAsync("default", Namespace) is not null, "running its controllers");
        await ShellAsync($"kubectl label namespace {Namespace} pod-security.kubernetes.io/enforce=restricted");
        runner = new PodRunner(Api, network, Path.Combine(Home, "node"));
    }

    public async Task<string> ShellAsync(string script)
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:O} $ {script}");
        using var shell = LutraProcess.Run(
        [
            "env", "-i", "-C", Home, $"PATH={Environment.GetEnvironmentVariable("PATH")}", $"HOME={Home}", $"KUBECONFIG={Home}/kubeconfig",
            "IMAGE=lutra", "CHART=deploy/helm/lutra", "bash", "-eo", "pipefail", "-c",
            $"lutra() {{ '{string.Join("' '", LutraProcess.Program)}' \"$@\"; }}\n{script}",
        ]);
        var exited = shell.ExitedAsync(Patience);
        await await Task.WhenAny(exited, runner?.Completion ?? exited);
        Assert.True(shell.ExitCode == 0, shell.Output);
        return shell.Output;
    }

    /// <summary>Installs or upgrades the chart. Without a pause between pods, only readiness paces a rolling update.</summary>
    public Task HelmAsync(string values) => ShellAsync($"helm upgrade --install lutra deploy/helm/lutra --reuse-values --set minReadySeconds=0 --set '{values}'");

    public async Task<string> SecretAsync(string name, string key) => Encoding.UTF8.GetString((await Api.CoreV1.ReadNamespacedSecretAsync(name, Namespace)).Data[key]);

    /// <summary>Waits until the rollout is complete, and the members are exactly the pods and all vote.</summary>
    public Task HealthyAsync(int replicas, params string[] clientOptions) => UntilAsync(async () =>
    {
        var set = await Api.AppsV1.ReadNamespacedStatefulSetAsync("lutra", Namespace);
        var current = (await Api.CoreV1.ListNamespacedPodAsync(Namespace)).Items
            .Where(pod => pod.DeletionTimestamp() is null && pod.GetLabel("controller-revision-hash") == set.Status.UpdateRevision).Select(pod => pod.Uid());
        var pods = Runner.Pods;
        if (set.Status.ObservedGeneration != set.Generation() || (set.Status.ReadyReplicas ?? 0) != replicas || pods.Length != replicas
            || !pods.All(pod => pod.IsReady && current.Contains(pod.Pod.Uid())))
            return false;
        return replicas == 0 || (await pods[0].Container.TryExecAsync(["lutra", "member", "list", "-o", "json", .. clientOptions]) is (0, var json)
            && JsonNode.Parse(json)!["members"]!.AsArray().Select(member => (bool)member!["is_learner"]! ? null : (string?)member["name"])
                .Order(StringComparer.Ordinal).SequenceEqual(pods.Select(pod => pod.Pod.Name())));
    });

    public Task UntilAsync(Func<bool> holds) => UntilAsync(() => Task.FromResult(holds()));

    public async Task UntilAsync(Func<Task<bool>> holds)
    {
        var waiting = Stopwatch.StartNew();
        while (!await holds())
        {
            Assert.True(waiting.Elapsed < Patience, "Timed out.");
            await Task.Delay(500);
            if (Runner.Completion.IsCompleted)
                await Runner.Completion;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (runner is not null)
        {
            await runner.DisposeAsync();
            TestContext.Current.TestOutputHelper?.WriteLine(runner.Logs);
        }

        server?.Dispose();
        if (store is not null)
            await store.DisposeAsync();
        network?.Dispose();
        folder.Dispose();
        await (runner?.Completion ?? Task.CompletedTask);
    }
}
