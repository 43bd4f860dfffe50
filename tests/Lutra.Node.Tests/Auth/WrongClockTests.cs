namespace Lutra.Node.Tests.Auth;

public sealed class WrongClockTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-wrong-clock-").FullName;

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task A_login_works_at_another_node_whatever_the_leaders_clock(int hours)
    {
        var time = new SteppedTime();
        string[] peers = [$"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}"];
        await using var first = await StartAsync(0);
        await using var second = await StartAsync(1);
        await first.WaitUntilReadyAsync();
        await second.WaitUntilReadyAsync();
        foreach (var change in (AuthChange[])[new AddUser("root", "pw"), new GrantRole("root", "root"), new EnableAuth()])
            await first.Users.ChangeAsync(change);

        // Nodes date tokens by the clock of their start, so this makes the clock of either leader wrong.
        time.Step = TimeSpan.FromHours(hours);
        var token = await first.Host.Users.LoginAsync("root", "pw", first.Clients.Embedded, default);
        Assert.Equal("root", await second.UserOfTokenAsync(token));

        Task<LutraNode> StartAsync(int at)
        {
            var options = new LutraNodeOptions
            {
                Label = $"{at + 1}",
                Directory = folder,
                Address = peers[at],
                Peers = peers,
                ListenForPeers = true,
                BcryptCost = 4,
                SegmentSizeBytes = 4 << 20,
                ElectionTimeoutMillis = 3000,
                RequestTimeoutMillis = 120_000,
            };
            return LutraNode.StartAsync(options with { Tuning = options.Tuning with { Time = time } });
        }
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private sealed class SteppedTime : TimeProvider
    {
        public TimeSpan Step { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Step;
    }
}
