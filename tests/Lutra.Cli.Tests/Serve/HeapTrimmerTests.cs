using Lutra.Cli.Memory;

namespace Lutra.Cli.Tests.Serve;

public sealed class HeapTrimmerTests
{
    private const long Mebibyte = 1024 * 1024;

    [Fact]
    public void Garbage_is_collected_at_the_limit_and_again_only_when_there_is_more()
    {
        var (memory, collections) = (1000L, 0);
        using var trimmer = new HeapTrimmer(limitBytes: 1000, () => new HeapUse(memory, 0), () => collections++);
        Collects(0);
        memory = 1001;
        Collects(1);
        memory += 62;
        Collects(1);
        memory++;
        Collects(2);

        // What was in use is free again.
        memory = 900;
        Collects(2);
        memory = 1001;
        Collects(3);

        void Collects(int expected)
        {
            trimmer.Check();
            Assert.Equal(expected, collections);
        }
    }

    [Fact]
    public void Threads_that_allocate_keep_the_limit_while_the_trimmer_does_not_run()
    {
        var (memory, allocated, measurements) = (100 * Mebibyte, 0L, 0);
        using var trimmer = new HeapTrimmer(limitBytes: 200 * Mebibyte, Measure, () => memory = 100 * Mebibyte);
        for (var step = 0; step < 1000; step++)
        {
            trimmer.CheckIfDue(allocated);
            (memory, allocated) = (memory + Mebibyte, allocated + Mebibyte);
            Assert.InRange(memory, 0, 203 * Mebibyte);
        }

        Assert.InRange(measurements, 10, 100);

        HeapUse Measure()
        {
            measurements++;
            return new HeapUse(memory, allocated);
        }
    }

    [Fact]
    public void Garbage_that_arises_right_after_a_collection_does_not_postpone_the_next()
    {
        var (allocated, collections) = (0L, 0);
        using var trimmer = new HeapTrimmer(limitBytes: 1000, () => new HeapUse(1050, allocated), () => (allocated, collections) = (allocated + 300, collections + 1));
        trimmer.Check();
        trimmer.Check();
        Assert.Equal(2, collections);
    }

    [Fact]
    public void A_node_that_allocates_little_is_idle_only_a_minute_after_its_last_work()
    {
        var (allocated, requests, collections) = (0L, 0L, 0);
        using var trimmer = new HeapTrimmer(1000 * Mebibyte, () => new HeapUse(100 * Mebibyte, allocated), () => collections++)
        {
            Activity = () => requests,
        };
        while (requests < 5)
        {
            requests++;
            Run(seconds: 59);
        }

        Assert.Equal(0, collections);
        Run(seconds: 2);
        Assert.Equal(1, collections);

        void Run(int seconds)
        {
            for (var millis = 0; millis < seconds * 1000; millis += trimmer.Check())
                allocated += Mebibyte / 10;
        }
    }

    [Theory]
    [InlineData(2000, 400)]
    [InlineData(300, 100)]
    public void A_quiet_process_is_checked_less_often_only_if_it_is_far_from_its_limit(long limitMebibytes, int quietMillis)
    {
        var allocated = 0L;
        using var trimmer = new HeapTrimmer(limitMebibytes * Mebibyte, () => new HeapUse(100 * Mebibyte, allocated), () => { });
        for (var check = 1; check < 10; check++)
            Assert.Equal(100, trimmer.Check());
        Assert.Equal(quietMillis, trimmer.Check());

        allocated += Mebibyte;
        Assert.Equal(100, trimmer.Check());
    }

    [Fact]
    public void The_garbage_of_the_start_is_collected_once_however_little_it_is()
    {
        var collections = 0;
        using var trimmer = new HeapTrimmer(1000 * Mebibyte, () => new HeapUse(100 * Mebibyte, Mebibyte), () => collections++);
        for (var millis = 0; millis < 600_000;)
            millis += trimmer.Check();
        Assert.Equal(1, collections);
    }

    // Other tests allocate between the two readings.
    [Fact]
    public Task The_resident_memory_is_the_working_set() =>
        Poll.UntilAsync(() => Math.Abs(ResidentMemory.Bytes - Environment.WorkingSet) < 4 * Mebibyte);

    [Fact]
    public void Garbage_is_collected_once_the_process_is_idle()
    {
        var (allocated, collections) = (0L, 0);
        using var trimmer = new HeapTrimmer(limitBytes: 1000 * Mebibyte, () => new HeapUse(100 * Mebibyte, allocated), () => collections++);

        // Busy: the runtime decides.
        Check(times: 1000, allocatedEach: Mebibyte);
        Assert.Equal(0, collections);

        Check(times: 10, allocatedEach: 0);
        Assert.Equal(1, collections);

        // Not again for little garbage.
        Check(times: 700, allocatedEach: Mebibyte / 100);
        Assert.Equal(1, collections);
        Check(times: 20, allocatedEach: Mebibyte / 10);
        Assert.Equal(2, collections);

        void Check(int times, long allocatedEach)
        {
            for (; times > 0; times--)
            {
                allocated += allocatedEach;
                trimmer.Check();
            }
        }
    }
}
