using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>A service uses up the host's time to stop, as the web server does while a response is open.</summary>
public sealed class SlowStopTests(RunningStore running) : HallTest(running)
{
    [Fact]
    public async Task A_host_takes_snapshots_while_it_waits_so_that_a_kill_loses_nothing()
    {
        using var timeout = new CancellationTokenSource();
        var host = await StartWithStreamAsync();
        await SellAsync(host, 3);
        var stopping = host.StopAsync(timeout.Token);
        await Poll.UntilAsync(async () => await SnapshotsAsync() == 1);
        await SellAsync(host, 1);
        await Poll.UntilAsync(async () => await SnapshotsAsync() == 2);
        await AssertNothingLostAsync(await StartAsync<DearHall>());
        await timeout.CancelAsync();
        await stopping;
    }

    [Fact]
    public async Task The_final_snapshot_is_taken_after_the_timeout()
    {
        // The overtime is short, so a busy machine can miss it.
        await Poll.UntilAsync(async () =>
        {
            var host = await StartWithStreamAsync(HallHost.Hasty);
            await SellAsync(host, 3);
            await host.StopAsync(new CancellationToken(canceled: true));
            return host.Warnings.IsEmpty;
        });
        await AssertNothingLostAsync(await StartAsync<DearHall>());
    }

    private async Task<HallHost> StartWithStreamAsync(params Action<StateMachineOptions>[] settings) =>
        Keep(await HallHost.StartAsync<Hall>(Store.Node, Prefix, settings, services => services.AddHostedService<OpenStream>()));

    private sealed class OpenStream : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken) =>
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
