using Lutra.Cli.Memory;

namespace Lutra.Cli.Tests.Serve;

public sealed class YoungGenerationTests
{
    private const long Mebibyte = 1024 * 1024;

    private readonly Clock clock = new();
    private long allocatedBytes;
    private int collections;
    private int pauseMillis;
    private int refusals;

    [Theory]
    [InlineData(16)]
    [InlineData(50)]
    [InlineData(96)]
    public void It_grows_with_the_pauses_up_to_its_maximum_and_shrinks_again(int largestMebibytes)
    {
        var young = Create(largestMebibytes);
        pauseMillis = 1;
        Assert.Equal(16, SettledMebibytes(young));
        pauseMillis = 100;
        Assert.Equal(largestMebibytes, SettledMebibytes(young));
        pauseMillis = 1;
        Assert.Equal(16, SettledMebibytes(young));
    }

    [Fact]
    public void It_grows_only_until_collections_take_four_percent_of_the_time()
    {
        pauseMillis = 5;
        Assert.Equal(32, SettledMebibytes(Create(96)));
    }

    [Fact]
    public void A_process_near_its_limit_starts_again_with_the_smallest_size()
    {
        var young = Create(96);
        pauseMillis = 100;
        Assert.Equal(96, SettledMebibytes(young));
        using var trimmer = new HeapTrimmer(limitBytes: 1000, () => new HeapUse(1001, allocatedBytes), () => { }, young);
        trimmer.Check();
        Assert.Equal(16, MebibytesUntilCollection(young));
    }

    [Fact]
    public void A_collection_that_did_not_happen_is_soon_tried_again()
    {
        refusals = 3;
        Assert.Equal(19, MebibytesUntilCollection(Create(96)));
    }

    private YoungGeneration Create(int largestMebibytes) => new(largestMebibytes * Mebibyte, clock, () =>
    {
        if (refusals-- > 0)
            return false;
        collections++;
        clock.Millis += pauseMillis;
        return true;
    });

    private int SettledMebibytes(YoungGeneration young) => Enumerable.Range(0, 30).Select(_ => MebibytesUntilCollection(young)).ToArray()[^1];

    // At 200 MiB a second.
    private int MebibytesUntilCollection(YoungGeneration young)
    {
        var mebibytes = 0;
        for (var before = collections; collections == before && mebibytes < 1000; mebibytes++)
        {
            clock.Millis += 5;
            young.CollectIfDue(allocatedBytes += Mebibyte);
        }

        return mebibytes;
    }

    private sealed class Clock : TimeProvider
    {
        public long Millis { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Millis;
    }
}
