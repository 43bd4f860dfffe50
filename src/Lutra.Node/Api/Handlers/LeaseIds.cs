namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Draws the ids of new leases. They ascend from a random start, so leases that expire together are neighbours in the tables. The steps are
/// random too, so the ids of two nodes collide no more often than random ones. Thread-safe.
/// </summary>
internal sealed class LeaseIds(Random random)
{
    // JSON readers in JavaScript lose precision beyond 53 bits.
    private const ulong IdMax = (1UL << 52) - 1;
    private const long StepMax = 1 << 20;

    private ulong position = (ulong)random.NextInt64();

    public long Next()
    {
        var next = Interlocked.Add(ref position, (ulong)random.NextInt64(1, StepMax));
        return (long)(1 + (next % IdMax));
    }
}
