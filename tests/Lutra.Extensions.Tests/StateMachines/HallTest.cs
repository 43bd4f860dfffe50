using System.Collections.Concurrent;
using Lutra.Extensions.Tests.Support;
using Lutra.StateMachines;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>Sells tickets through hosts with different code, and remembers what each caller was told.</summary>
public abstract class HallTest(RunningStore running) : JournalTest(running)
{
    private int customers;

    private protected ConcurrentDictionary<int, Ticket> Told { get; } = [];

    private protected async Task<HallHost> StartAsync<T>(params Action<StateMachineOptions>[] settings)
        where T : Hall, new() => Keep(await HallHost.StartAsync<T>(Store.Node, Prefix, settings));

    /// <summary>Serves new customers, one after another.</summary>
    private protected async Task SellAsync(HallHost host, int count)
    {
        for (var sale = 0; sale < count; sale++)
        {
            var customer = Interlocked.Increment(ref customers);
            if (await host.SellAsync(customer) is { } ticket)
                Told[customer] = ticket;
        }
    }

    private protected async Task<SnapshotHead> HeadAsync() => SnapshotHead.Decode(await Store.Node.GetAsync(Prefix + "log/head"))!;

    private protected async Task<long> SnapshotsAsync() => (await HeadAsync()).Generation - 1;

    /// <summary>A read waits for the last command, but not for a snapshot that was stored after it.</summary>
    private protected async Task AssertNothingLostAsync(HallHost host)
    {
        var head = await HeadAsync();
        await Poll.UntilAsync(() => host.Status.Current.Cursor?.Head.Generation >= head.Generation);
        Assert.Equal(Told.OrderBy(sale => sale.Key), (await host.TicketsAsync()).OrderBy(sale => sale.Key));
    }
}
