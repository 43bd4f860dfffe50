using Lutra.Client.Tests.Support;
using static Lutra.Client.Tests.Support.ScriptedTransport;

namespace Lutra.Client.Tests.Retry;

[Collection(nameof(RunsAlone))]
public sealed class SnapshotDownloadTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(60, true)]
    public async Task A_broken_download_names_a_long_pause_of_its_reader(int pauseSeconds, bool isNamed)
    {
        var time = new ManualTime();
        var options = new LutraClientOptions { Endpoints = Endpoints.ParseList("a:1"), Time = time };
        await using var client = new LutraClient(options, new ScriptedTransport(Step.Done, Step.Refuse));
        await using var pieces = client.SnapshotAsync().GetAsyncEnumerator();
        Assert.True(await pieces.MoveNextAsync());
        await time.DriveAsync(Task.Delay(TimeSpan.FromSeconds(pauseSeconds), time));

        var failure = await Assert.ThrowsAsync<LutraException>(() => pieces.MoveNextAsync().AsTask());
        Assert.Equal(LutraError.Unavailable, failure.Error);
        Assert.Equal(isNamed, failure.Message.Contains("Its reader had paused for", StringComparison.Ordinal));
    }
}
