using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Leaders;

[Collection(nameof(RunsAlone))]
public sealed class StarvedPoolTests(RunningStore store)
{
    [Fact]
    [CheckTier]
    public async Task A_leader_service_is_cancelled_while_no_pool_thread_is_free()
    {
        var started = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Hosts.Create(("lutra:Endpoints", store.Address), ("lutra:Prefix", ""));
        builder.AddLutraClient("lutra");
        builder.Services.AddSingleton(started).AddLeaderService<Working>("leaders/starved", options => options.TimeToLive = TimeSpan.FromSeconds(3));
        using var host = builder.Build();
        await host.StartAsync();
        var token = await started.Task;

        Assert.True(await Task.Factory.StartNew(() => StarveUntil(token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        await host.StopAsync();
    }

    private static bool StarveUntil(CancellationToken token)
    {
        ThreadPool.GetMaxThreads(out var workersMax, out var portsMax);
        ThreadPool.GetMinThreads(out var workersMin, out _);
        Assert.True(ThreadPool.SetMaxThreads(workersMin, portsMax));
        var released = new ManualResetEventSlim();
        try
        {
            for (var blocked = 0; blocked < 1000; blocked++)
                ThreadPool.QueueUserWorkItem(_ => released.Wait(CancellationToken.None));
            return token.WaitHandle.WaitOne(TimeSpan.FromSeconds(30));
        }
        finally
        {
            released.Set();
            ThreadPool.SetMaxThreads(workersMax, portsMax);
        }
    }

    private sealed class Working(TaskCompletionSource<CancellationToken> started) : ILeaderService
    {
        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            started.TrySetResult(cancellationToken);
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
