using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>An application with three nodes runs out of file descriptors, without which .NET cannot start a thread either.</summary>
public sealed class ShortageTests : IDisposable
{
    private const int OpenFiles = 7;
    private const int PoolThreads = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-shortage-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    [CheckTier]
    public async Task The_application_and_its_nodes_outlive_it()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test lowers a limit of Linux.");
        string[] addresses = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
        var start = new ProcessStartInfo("dotnet", [typeof(ShortageTests).Assembly.Location, nameof(ShortageTests), folder, .. addresses])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // The runtime aborts if it cannot start a thread of its own, so it must keep those that it has.
        start.Environment["DOTNET_ThreadPool_ThreadsToKeepAlive"] = "-1";
        start.Environment["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "FFFFFF";
        using var timeout = new CancellationTokenSource(3 * Limit);
        var app = await Process.RunAndCaptureTextAsync(start, timeout.Token);
        Assert.True(app.ExitStatus.ExitCode == 0, app.StandardError);
        Assert.Equal("The application has lived.", app.StandardOutput.Trim());
    }

    internal static async Task<int> RunAppAsync(string folder, string[] addresses)
    {
        StartWholePool();
        ConcurrentQueue<string> log = [];
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        await Task.WhenAll(nodes.Select(node => node.WaitUntilReadyAsync()));
        await Poll.UntilAsync(() => TryReplicateAsync("a pup"));

        // This also loads the assemblies that the code below needs, which takes descriptors.
        await using var single = await LutraNode.StartInMemoryAsync();
        await single.RevokeLeaseAsync((await single.GrantLeaseAsync(60)).Lease);
        _ = await Assert.ThrowsAsync<LutraException>(async () => await single.RevokeLeaseAsync(1));
        _ = new StackTrace(fNeedFileInfo: true).ToString();

        HeldLease lease;
        var limits = new ulong[2];
        Assert.Equal(0, getrlimit(OpenFiles, limits));
        Assert.Equal(0, setrlimit(OpenFiles, [3, limits[1]]));
        try
        {
            await Assert.ThrowsAsync<IOException>(LutraNode.StartInMemoryAsync);
            lease = await HeldLease.GrantAsync(single);
            await single.PutAsync("the first value that is compressed", new string('x', 1000));

            // They dial again and again until the leader has given up, and log that.
            Array.ForEach(nodes, node => node.Host.HangUpPeers());
            await Poll.UntilAsync(() => nodes.All(node => node.TimeWithoutLeader > TimeSpan.Zero || node.Stopped.IsCompleted));
        }
        finally
        {
            Assert.Equal(0, setrlimit(OpenFiles, limits));
        }

        await lease.DisposeAsync();
        await Poll.UntilAsync(() => TryReplicateAsync("otter"));
        await Poll.UntilAsync(() => log.Any(line => line.Contains("no longer the leader") || line.Contains("The node is stopping")));
        await Task.WhenAll(nodes.Select(node => node.StopAsync())).WaitAsync(Limit);
        Console.WriteLine("The application has lived.");
        return 0;

        Task<LutraNode> StartAsync(int at) => LutraNode.StartAsync(
            new() { Label = $"{at + 1}", Directory = folder, Address = addresses[at], Peers = addresses, ListenForPeers = true },
            line => log.Enqueue(line.Message));

        async Task<bool> TryReplicateAsync(string name)
        {
            for (var at = 0; at < nodes.Length; at++)
            {
                if (nodes[at].Stopped.Exception is not { } failure)
                    continue;

                // A file that it needed at that moment may stop a node, but a connection must not.
                Assert.Contains("Too many open files", failure.Message);
                nodes[at] = await StartAsync(at);
            }

            try
            {
                await nodes[0].PutAsync("name", name);
                return (await nodes[1].GetAsync("name"))?.Text() == name && (await nodes[2].GetAsync("name"))?.Text() == name;
            }
            catch (LutraException)
            {
                return false;
            }
        }
    }

    private static void StartWholePool()
    {
        ThreadPool.SetMinThreads(PoolThreads, PoolThreads);
        ThreadPool.SetMaxThreads(PoolThreads, PoolThreads);
        using var all = new Barrier(PoolThreads);
        Task.WaitAll(Enumerable.Range(0, PoolThreads).Select(_ => Task.Run(all.SignalAndWait)), CancellationToken.None);
    }

    [DllImport("libc")]
    private static extern int getrlimit(int resource, [Out] ulong[] limits);

    [DllImport("libc")]
    private static extern int setrlimit(int resource, [In] ulong[] limits);
}
