using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Lutra.Client.Grpc;

namespace Lutra.Testing;

/// <summary>Waits for states of a cluster. A timeout reports the status and the output of every node.</summary>
internal static class ClusterWaits
{
    // A paused node must not delay the question to the next one for long.
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Starts all nodes and waits until they are ready. Disposes of the cluster if that fails.</summary>
    /// <param name="prepare">Runs before the start.</param>
    public static async Task<T> StartedAsync<T>(this T cluster, Func<T, Task>? prepare = null)
        where T : RealCluster
    {
        try
        {
            await (prepare?.Invoke(cluster) ?? Task.CompletedTask);
            cluster.StartAll();
            await cluster.ReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the node answers a linearizable read.</summary>
    public static async Task ReadyAsync(this RealCluster cluster, int node)
    {
        if (!await cluster.ReadyOrExitedAsync(node))
            throw new InvalidOperationException($"Node {node + 1} has exited:\n{cluster.Process(node).Output}");
    }

    /// <summary>Waits until the node answers a linearizable read (true) or has exited (false).</summary>
    public static async Task<bool> ReadyOrExitedAsync(this RealCluster cluster, int node)
    {
        var (isReady, address) = (false, new Uri($"tcp://{cluster.Address(node)}"));
        await cluster.UntilAsync(async () =>
        {
            if (!cluster.IsRunning(node))
                return true;

            // The client would back off from a closed port, and retry it until its timeout.
            using (var probe = new TcpClient())
                await probe.ConnectAsync(address.Host, address.Port);
            await cluster.ClientOf(node).GetAsync("ready?");
            return isReady = true;
        });
        return isReady;
    }

    /// <summary>The leader, according to the reachable nodes. Waits until there is one.</summary>
    public static async Task<int> LeaderAsync(this RealCluster cluster, params int[] except)
    {
        var leader = -1;
        await cluster.UntilAsync(async () => (leader = await cluster.LeaderNowAsync(except)) >= 0);
        return leader;
    }

    /// <summary>The leader of the highest term that any node reports; -1 if there is none.</summary>
    public static async Task<int> LeaderNowAsync(this RealCluster cluster, params int[] except)
    {
        var (leader, term) = (-1, 0UL);
        foreach (var node in cluster.All.Except(except).Where(cluster.IsRunning))
        {
            if (await StatusAsync(cluster, node) is { Role: NodeRole.Leader } status && status.Term > term)
                (leader, term) = (node, status.Term);
        }

        return leader;
    }

    /// <summary>Waits for a text in the output of any node.</summary>
    public static Task UntilOutputAsync(this RealCluster cluster, string text) =>
        cluster.UntilAsync(() => Task.FromResult(cluster.Output.Contains(text, StringComparison.Ordinal)), $"a node prints '{text}'");

    /// <summary>Repeats a check until it holds. A failed call counts as false.</summary>
    public static async Task UntilAsync(
        this RealCluster cluster, Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        Exception? last = null;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < cluster.Options.WaitTimeout; await Task.Delay(20))
        {
            try
            {
                if (await holds())
                    return;
            }
            catch (Exception failure) when (failure is LutraException or GrpcException or HttpRequestException or SocketException)
            {
                last = failure;
            }
        }

        var statuses = await Task.WhenAll(cluster.All.Select(async node => $"Node {node + 1}: {await StatusAsync(cluster, node)}"));
        throw new TimeoutException(
            $"Not within {cluster.Options.WaitTimeout}: {condition}\n{last?.Message}\n{string.Join('\n', statuses)}\n{cluster.Output}");
    }

    private static async Task<NodeStatus?> StatusAsync(RealCluster cluster, int node)
    {
        try
        {
            using var timeout = new CancellationTokenSource(StatusTimeout);
            return await cluster.ClientOf(node).StatusAsync(timeout.Token);
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException)
        {
            return null;
        }
    }
}
