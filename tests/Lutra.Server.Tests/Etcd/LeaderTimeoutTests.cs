using Lutra.Server.Calls;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Server.Tests.Etcd;

public sealed class LeaderTimeoutTests
{
    [Fact]
    public void A_stream_is_cancelled_three_election_timeouts_after_the_last_loss_of_the_leader()
    {
        var time = new FakeTimeProvider();
        long? lostAt = null;
        using var timeout = new LeaderTimeout(
            () => lostAt is { } at ? time.GetElapsedTime(at) : TimeSpan.Zero, TimeSpan.FromSeconds(1), time);
        foreach (var (isLost, tenths) in new[] { (false, 100), (true, 29), (false, 5), (true, 29) })
        {
            lostAt = isLost ? time.GetTimestamp() : null;
            Advance(tenths);
            Assert.False(timeout.Token.IsCancellationRequested);
        }

        Advance(1);
        Assert.True(timeout.Token.IsCancellationRequested);

        void Advance(int tenths)
        {
            for (; tenths > 0; tenths--)
                time.Advance(TimeSpan.FromMilliseconds(100));
        }
    }
}
