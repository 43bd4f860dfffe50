using Lutra.Node.Api.Handlers;

namespace Lutra.Node.Tests.Leases;

public sealed class LeaseIdsTests
{
    private const long Below = 1L << 52;

    [Fact]
    public void The_ids_of_a_node_ascend_and_differ_from_those_of_another()
    {
        var random = new Random(Seeded.Seed());
        var (own, other) = (Draw(new LeaseIds(random), 1000), Draw(new LeaseIds(random), 1000));

        Assert.InRange(Descents(own), 0, 1);
        Assert.Equal(2000, own.Union(other).Count());
    }

    [Fact]
    public void After_the_highest_id_they_begin_again_above_zero()
    {
        var ids = Draw(new LeaseIds(new SmallestSteps(start: Below - 5)), 10);

        Assert.Equal(1, Descents(ids));
        Assert.Equal((1, Below - 1), (ids.Min(), ids.Max()));
    }

    private static long[] Draw(LeaseIds ids, int count) => [.. Enumerable.Range(0, count).Select(_ => ids.Next())];

    private static int Descents(long[] ids) => ids.Zip(ids.Skip(1)).Count(pair => pair.Second <= pair.First);

    private sealed class SmallestSteps(long start) : Random
    {
        public override long NextInt64() => start;

        public override long NextInt64(long minValue, long maxValue) => minValue;
    }
}
