using System.Collections.Concurrent;
using System.Text;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>Sells tickets through hosts with different code, and remembers what each caller was told.</summary>
public abstract class HallTest(RunningStore running) : JournalTest(running)
{
    private const int FirstStranger = 1_000_000;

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

    /// <summary>Serves new customers whose tickets may be lost.</summary>
    private protected async Task SellToStrangersAsync(HallHost host, int count)
    {
        for (var sale = 0; sale < count; sale++)
        {
            var failure = await Record.ExceptionAsync(() => host.SellAsync(FirstStranger + Interlocked.Increment(ref customers)));
            Assert.True(failure is null or LutraException { Error: LutraError.OutcomeUnknown }, $"{failure}");
        }
    }

    private protected async Task SellAndKillAsync(int count)
    {
        await using var host = await StartAsync<Hall>();
        await SellAsync(host, count);
    }

    /// <summary>Appends a batch as another process would, and waits until a host has applied it.</summary>
    private protected async Task AppendAsync(HallHost reader, int number, string records, Guid writer = default)
    {
        var (stored, name) = (new StoredMachine(Store.Node, Prefix), $"{writer:N}-{number}");
        var (_, end) = await stored.ReadEndAsync(default, default);
        Assert.True(await stored.AppendAsync(end!, name, Encoding.UTF8.GetBytes(records), default));
        await reader.TicketsAsync();
    }

    private protected Task UntilSnapshotsAsync(int count) => Poll.UntilAsync(async () => await SnapshotsAsync() >= count);

    private protected async Task<SnapshotHead> HeadAsync() => SnapshotHead.Decode(await Store.Node.GetAsync(Prefix + "log/head"))!;

    private protected async Task<long> SnapshotsAsync() => (await HeadAsync()).Generation - 1;

    /// <summary>A read waits for the last command, but not for a snapshot that was stored after it.</summary>
    private protected async Task AssertNothingLostAsync(HallHost host)
    {
        var head = await HeadAsync();
        await Poll.UntilAsync(() => host.Status.Current.Cursor?.Head.Generation >= head.Generation);
        var tickets = (await host.TicketsAsync()).Where(sale => sale.Key < FirstStranger);
        Assert.Equal(Told.OrderBy(sale => sale.Key), tickets.OrderBy(sale => sale.Key));
    }
}
