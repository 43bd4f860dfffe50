using System.Diagnostics;
using k8s.Models;

namespace Lutra.Acceptance.Deployments;

/// <summary>A pod's process and probes. Whatever would make a kubelet restart or kill the container is a <see cref="Failure"/>.</summary>
internal sealed class RunningPod : IAsyncDisposable
{
    // Proxies learn of a deletion later than the kubelet.
    private static readonly TimeSpan ProxyDelay = TimeSpan.FromSeconds(1);

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });
    private readonly CancellationTokenSource stop = new();
    private readonly V1Container spec;
    private readonly LutraProcess process;
    private readonly Task probing;
    private Stopwatch? terminating;
    private Task stopping = Task.CompletedTask;
    private bool passesProbe;
    private string? failedProbe;

    public RunningPod(V1Pod pod, Container container, string address)
    {
        (Pod, Container, Address, spec) = (pod, container, address, pod.Spec.Containers.Single());
        process = container.Start([.. spec.Args.Select(argument => PodContainers.Expand(argument, container.Variables))]);
        probing = IsJob ? Task.CompletedTask : ProbeAsync();
    }

    public V1Pod Pod { get; }

    public Container Container { get; }

    public string Address { get; }

    public bool IsReady => passesProbe && terminating is null;

    /// <summary>Whether a Service sends new connections to it.</summary>
    public bool GetsConnections => passesProbe && !(terminating?.Elapsed >= ProxyDelay);

    public DateTime StartedAt { get; } = DateTime.UtcNow;

    public DateTime? DeletedAt { get; private set; }

    /// <summary>Whether the startup probe has passed.</summary>
    public bool HasStarted { get; private set; }

    public bool HasExited => process.HasExited;

    public int ExitCode => process.ExitCode;

    public bool IsJob => Pod.Spec.RestartPolicy == "Never";

    public string Log => process.Output;

    public string? Failure => terminating is null ? (HasExited && !IsJob ? $"exited with {process.ExitCode}" : failedProbe)
        : !HasExited && terminating.Elapsed.TotalSeconds > Pod.Spec.TerminationGracePeriodSeconds ? "outlived its grace period"
        : null;

    public void Terminate()
    {
        if (terminating is not null)
            return;
        (terminating, DeletedAt) = (Stopwatch.StartNew(), DateTime.UtcNow);
        stopping = StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await stopping;
        process.Dispose();
        await stop.CancelAsync();
        await probing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
        http.Dispose();
    }

    private async Task StopAsync()
    {
        if (spec.Lifecycle?.PreStop is { } hook)
            await Container.ExecAsync([.. hook.Exec.Command]);
        process.Terminate();
    }

    private async Task ProbeAsync()
    {
        HasStarted = await NextResultAsync(spec.StartupProbe);
        if (HasStarted)
            await Task.WhenAll(
                RepeatAsync(spec.ReadinessProbe, passed => passesProbe = passed),
                RepeatAsync(spec.LivenessProbe, passed => failedProbe ??= passed ? null : "failed its liveness probe"));
        else
            failedProbe = "failed its startup probe";
    }

    private async Task RepeatAsync(V1Probe probe, Action<bool> report)
    {
        if (StartedAt.AddSeconds(probe.InitialDelaySeconds ?? 0) - DateTime.UtcNow is { Ticks: > 0 } delay)
            await Task.Delay(delay, stop.Token);
        while (true)
        {
            report(await NextResultAsync(probe));
            await Task.Delay(TimeSpan.FromSeconds(probe.PeriodSeconds!.Value), stop.Token);
        }
    }

    /// <summary>True at the first success, false at the failure threshold.</summary>
    private async Task<bool> NextResultAsync(V1Probe probe)
    {
        for (var failures = 1; !await PassesAsync(probe); failures++)
        {
            if (failures == probe.FailureThreshold)
                return false;
            await Task.Delay(TimeSpan.FromSeconds(probe.PeriodSeconds!.Value), stop.Token);
        }

        return true;
    }

    private async Task<bool> PassesAsync(V1Probe probe)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        timeout.CancelAfter(TimeSpan.FromSeconds(probe.TimeoutSeconds!.Value));
        try
        {
            var port = spec.Ports.Single(named => named.Name == probe.HttpGet.Port.Value).ContainerPort;
            using var response = await http.GetAsync($"http://{Address}:{port}{probe.HttpGet.Path}", timeout.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception failed) when (failed is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
