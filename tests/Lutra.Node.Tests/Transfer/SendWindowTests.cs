using Lutra.Node.Replica.Transfer;

namespace Lutra.Node.Tests.Transfer;

/// <summary>Which chunks a request releases, with two files of 25 and 40 bytes, chunks of 10 bytes and a window of four.</summary>
public sealed class SendWindowTests
{
    private readonly SendWindow window = new([25, 40], chunkBytes: 10, startMillis: 0, chunksMax: 4);

    public SendWindowTests() => Assert.Equal("0:0 0:10 0:20 1:0", Request(0, 0, nowMillis: 0));

    [Fact]
    public void A_request_within_the_window_releases_only_new_chunks()
    {
        Assert.Equal("1:10 1:20", Request(0, 20, nowMillis: 5000));
        Assert.Equal("", Request(0, 20, nowMillis: 5100));
        Assert.Equal("1:30", Request(1, 30, nowMillis: 5200));
        Assert.Equal("", Request(2, 0, nowMillis: 5300));
        Assert.Equal(65, window.AcknowledgedBytes);
    }

    [Fact]
    public void Chunks_are_sent_again_only_after_a_silence_on_an_idle_link()
    {
        Assert.Equal("", Request(0, 0, nowMillis: 9000, isLinkBusy: true));
        Assert.Equal("", Request(0, 0, nowMillis: 10_000));
        Assert.Equal("0:0 0:10 0:20 1:0", Request(0, 0, nowMillis: 11_000));
        Assert.Equal(0, window.ProgressMillis);
    }

    [Fact]
    public void Chunks_that_may_still_be_in_the_network_are_not_sent_again() =>
        Assert.Equal("", Request(0, 0, nowMillis: 60_000, deliveredMillis: 0));

    [Fact]
    public void The_first_request_after_a_broken_connection_resumes()
    {
        window.Interrupt();
        Assert.Equal("0:20 1:0 1:10 1:20", Request(0, 20, nowMillis: 1));
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(0, 25)]
    [InlineData(1, -1)]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    public void A_position_outside_the_files_is_ignored(int file, long offsetBytes)
    {
        Assert.Equal("", Request(file, offsetBytes, nowMillis: 9000));
        Assert.Equal(0, window.AcknowledgedBytes);
    }

    private string Request(int file, long offsetBytes, long nowMillis, bool isLinkBusy = false, long? deliveredMillis = null)
    {
        window.Acknowledge(file, offsetBytes, isLinkBusy, deliveredMillis ?? nowMillis, nowMillis);
        List<string> sent = [];
        while (window.TakeChunk() is { } chunk)
            sent.Add($"{chunk.File}:{chunk.OffsetBytes}");
        return string.Join(' ', sent);
    }
}
