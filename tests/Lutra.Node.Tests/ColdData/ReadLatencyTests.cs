using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Tests.ColdData;

public sealed class ReadLatencyTests
{
    private readonly SimulatedScheduler clock = new(1);
    private readonly ReadLatency latency;

    public ReadLatencyTests() => latency = new ReadLatency(clock.Time, new TableOptions().SlowRead);

    [Theory]
    [InlineData(4, 1000, 8192, true)]
    [InlineData(100, 150, 8192, true)]
    [InlineData(100, 10, 8192, false)]
    [InlineData(100, 500, 1_000_000, false)]
    [InlineData(1, 500_000, 8192, false)]
    public void Reads_are_slow_if_several_wait_for_a_disk(int reads, int micros, int sizeBytes, bool isSlow)
    {
        Read(reads, micros, sizeBytes);
        Assert.Equal(isSlow, latency.IsSlow);
    }

    [Fact]
    public void They_are_fast_again_after_fast_reads_or_none()
    {
        Read(100, micros: 1000);
        clock.RunFor(TimeSpan.FromSeconds(6));
        Assert.False(latency.IsSlow);
        Read(1, micros: 1000);
        Assert.True(latency.IsSlow);
        Read(100, micros: 10);
        Assert.False(latency.IsSlow);
    }

    [Fact]
    public void Blocks_for_which_the_cache_has_no_room_are_timed_too()
    {
        var store = new ColdStore(isSlow: false, cacheBytes: 0) { ReadTime = TimeSpan.FromMilliseconds(5) };
        Assert.False(store.Keyspace.Tables.Cache.Latency!.IsSlow);
        store.Contents();
        Assert.True(store.Keyspace.Tables.Cache.Latency.IsSlow);
    }

    private void Read(int reads, int micros, int sizeBytes = 8192)
    {
        for (var read = 0; read < reads; read++)
        {
            var began = latency.Start();
            clock.RunFor(TimeSpan.FromMicroseconds(micros));
            latency.Stop(began, sizeBytes);
        }
    }
}
