using Lutra;

namespace Shop;

/// <summary>Records the number of orders every night, once for all replicas. A repeated run writes the same key again.</summary>
internal sealed class Closing(ILutraClient store) : IScheduledJob
{
    public async Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
    {
        var count = await store.ListAsync("orders/", cancellationToken).CountAsync(cancellationToken);
        var closing = Do.Put($"closings/{run.DueAt:yyyy-MM-dd}", $"{count} orders");
        await store.Transaction().If(run.IsHeld).Then(closing).RunAsync(cancellationToken);
    }
}
