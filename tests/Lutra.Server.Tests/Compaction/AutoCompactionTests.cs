using System.Threading.Channels;
using Lutra.Server.Compaction;
using Lutra.Server.Tests.Etcd;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Server.Tests.Compaction;

public sealed class AutoCompactionTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task Setting_the_date_neither_shortens_nor_extends_the_retention()
    {
        var time = new SteppedTime();
        var revision = (await node.PutAsync("k", "1")).Header.Revision;
        await using var compaction = AutoCompaction.Start(node.Node, new AutoCompactionOptions { Period = TimeSpan.FromMinutes(10) }, time, NullLogger.Instance);

        time.Date = time.Date.AddDays(1);
        for (var minute = 1; minute < 10; minute++)
            await time.FireAsync();
        Assert.Equal(0, node.Node.CompactRevision.Value);

        time.Date = time.Date.AddDays(-2);
        await time.FireAsync();
        Assert.Equal(revision, node.Node.CompactRevision.Value);
    }

    private sealed class SteppedTime : TimeProvider
    {
        private readonly Channel<Action> timers = Channel.CreateUnbounded<Action>();
        private TimeSpan elapsed;

        public DateTimeOffset Date { get; set; } = DateTimeOffset.UnixEpoch;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => Date;

        public override long GetTimestamp() => elapsed.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            timers.Writer.TryWrite(() =>
            {
                elapsed += dueTime;
                callback(state);
            });
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        /// <summary>Lets the pending delay elapse, and waits until the next one has begun.</summary>
        public async Task FireAsync()
        {
            (await timers.Reader.ReadAsync())();
            await timers.Reader.WaitToReadAsync();
        }
    }
}
