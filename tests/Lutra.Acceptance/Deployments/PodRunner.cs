using System.Collections.Concurrent;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Lutra.Acceptance.Links;

namespace Lutra.Acceptance.Deployments;

/// <summary>
/// Stands in for the scheduler, the kubelet and DNS: runs the pods of the API server, reports their readiness, and writes the names of
/// services and pods to a hosts file. A new pod gets the address that has been free the longest.
/// </summary>
internal sealed class PodRunner : IAsyncDisposable
{
    public const int Addresses = 8;

    private readonly IKubernetes api;
    private readonly NamespaceNetwork network;
    private readonly ConcurrentDictionary<int, RunningPod> running = [];
    private readonly ConcurrentQueue<RunningPod> history = [];
    private readonly Queue<int> free = new(Enumerable.Range(0, Addresses));
    private volatile bool isStopping;
    private IList<V1Service> services = [];
    private string lastRefusal = "none";

    public PodRunner(IKubernetes api, NamespaceNetwork network, string directory)
    {
        (this.api, this.network, Containers) = (api, network, new(api, directory));
        Completion = Task.Run(RunAsync);
    }

    public PodContainers Containers { get; }

    /// <summary>Faults when a pod fails.</summary>
    public Task Completion { get; }

    public RunningPod[] Pods => [.. running.Values.OrderBy(pod => pod.Pod.Name(), StringComparer.Ordinal)];

    public string Logs => $"Last refused request: {lastRefusal}\n{string.Join('\n', history.Select(pod => $"== {pod.Pod.Name()} at {pod.Address}\n{pod.Log}"))}";

    public RunningPod[] EndpointsOf(string service) => [.. services.Where(each => each.Name() == service).SelectMany(EndpointsOf)];

    public async ValueTask DisposeAsync()
    {
        isStopping = true;
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var pod in running.Values)
            await pod.DisposeAsync();
    }

    private IEnumerable<RunningPod> EndpointsOf(V1Service service) => Pods.Where(pod =>
        (pod.GetsConnections || service.Spec.PublishNotReadyAddresses == true)
        && service.Spec.Selector?.All(label => pod.Pod.GetLabel(label.Key) == label.Value) == true);

    private async Task RunAsync()
    {
        while (!isStopping)
        {
            try
            {
                await SynchronizeAsync();
            }
            catch (HttpOperationException refused)
            {
                // An object is missing, or has changed since it was listed.
                lastRefusal = refused.Response.Content;
            }

            await Task.Delay(200);
        }
    }

    private async Task SynchronizeAsync()
    {
        services = (await api.CoreV1.ListServiceForAllNamespacesAsync()).Items;
        var pods = (await api.CoreV1.ListPodForAllNamespacesAsync()).Items.ToDictionary(pod => pod.Uid());
        foreach (var (slot, started) in running)
        {
            if (started.Failure is { } failure)
                Assert.Fail($"{started.Pod.Name()} {failure}.");
            var pod = pods.GetValueOrDefault(started.Pod.Uid());
            if (pod?.DeletionTimestamp() is not null)
                started.Terminate();

            if (pod is not null && started is { IsJob: true, HasExited: true })
                await ReportExitAsync(pod, started.ExitCode);

            // A pod that was deleted by force is killed.
            if (pod is null || HasEnded(pod) || (pod.DeletionTimestamp() is not null && started.HasExited))
            {
                running.TryRemove(slot, out _);
                await started.DisposeAsync();
                free.Enqueue(slot);
            }
        }

        var ready = Pods.ToDictionary(pod => pod.Pod.Uid(), pod => pod.IsReady);
        await WriteHostsAsync();
        foreach (var (uid, pod) in pods)
        {
            if (ready.TryGetValue(uid, out var isReady))
                await ReportAsync(pod, isReady.ToString());
            else if (pod.DeletionTimestamp() is not null)
                await api.CoreV1.DeleteNamespacedPodAsync(pod.Name(), pod.Namespace(), new() { GracePeriodSeconds = 0, Preconditions = new() { Uid = uid } });
            else if (!HasEnded(pod))
                await StartAsync(pod);
        }
    }

    private static bool HasEnded(V1Pod pod) => pod.Status.Phase is "Succeeded" or "Failed";

    private async Task ReportExitAsync(V1Pod pod, int exitCode)
    {
        var state = new V1ContainerState { Terminated = new() { ExitCode = exitCode } };
        pod.Status.Phase = exitCode == 0 ? "Succeeded" : "Failed";
        pod.Status.ContainerStatuses = [new() { Name = pod.Spec.Containers[0].Name, State = state }];
        await api.CoreV1.ReplaceNamespacedPodStatusAsync(pod, pod.Name(), pod.Namespace());
    }

    private async Task StartAsync(V1Pod pod)
    {
        var slot = free.Peek();
        if (await Containers.CreateAsync(pod, network.EnterOf(slot)) is not { } container)
            return;

        // Only a pod on a node is deleted gracefully.
        var binding = new V1Binding { Metadata = new() { Name = pod.Name(), Uid = pod.Uid() }, Target = new() { Name = "node" } };
        await api.CoreV1.CreateNamespacedPodBindingAsync(binding, pod.Name(), pod.Namespace());
        history.Enqueue(running[free.Dequeue()] = new RunningPod(pod, container, network.HostOf(slot)));
    }

    private async Task ReportAsync(V1Pod pod, string ready)
    {
        if (pod.Status.Conditions?.Any(condition => condition.Type == "Ready" && condition.Status == ready) == true)
            return;
        pod.Status.Phase = "Running";
        pod.Status.Conditions = [new() { Type = "Ready", Status = ready, LastTransitionTime = DateTime.UtcNow }];
        await api.CoreV1.ReplaceNamespacedPodStatusAsync(pod, pod.Name(), pod.Namespace());
    }

    private async Task WriteHostsAsync()
    {
        List<string> lines = ["127.0.0.1 localhost"];
        foreach (var service in services)
        {
            foreach (var pod in EndpointsOf(service))
            {
                Add(pod, service.Name());
                if (service.Spec.ClusterIP == "None" && pod.Pod.Spec.Subdomain == service.Name())
                    Add(pod, $"{pod.Pod.Spec.Hostname}.{service.Name()}");
            }
        }

        var path = Path.Combine(Containers.Names, "hosts");
        await File.WriteAllLinesAsync(path + ".new", lines);
        File.Move(path + ".new", path, overwrite: true);

        void Add(RunningPod pod, string name) => lines.Add($"{pod.Address} {string.Join(' ', KubernetesCluster.SpellingsOf(name))}");
    }
}
