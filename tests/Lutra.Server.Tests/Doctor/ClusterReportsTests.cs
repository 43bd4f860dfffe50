using Lutra.Server.Port;
using Lutra.Server.Rest;

namespace Lutra.Server.Tests.Doctor;

public sealed class ClusterReportsTests
{
    [Fact]
    public async Task Their_measurements_end_with_the_server_also_if_that_could_not_start()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var time = new CountedTimers();
        var options = new LutraServerOptions { Address = "127.0.0.1:0", Rest = new RestFaceOptions { Time = time } };
        var server = await LutraServer.StartAsync(node, options);
        await Assert.ThrowsAsync<ListenException>(() => LutraServer.StartAsync(node, options with { Address = server.Address.ToString() }));
        Assert.Equal(2, time.Active);
        await server.DisposeAsync();
        Assert.Equal(0, time.Active);
    }

    private sealed class CountedTimers : TimeProvider
    {
        private int active;

        public int Active => active;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Increment(ref active);
            return new CountedTimer(this, base.CreateTimer(callback, state, dueTime, period));
        }

        private sealed class CountedTimer(CountedTimers all, ITimer timer) : ITimer
        {
            private bool isDisposed;

            public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

            public void Dispose()
            {
                if (!Interlocked.Exchange(ref isDisposed, true))
                    Interlocked.Decrement(ref all.active);
                timer.Dispose();
            }

            public ValueTask DisposeAsync()
            {
                Dispose();
                return ValueTask.CompletedTask;
            }
        }
    }
}
