using System.Threading.Channels;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class FakeClockTests
{
    private static readonly TimeSpan Decade = TimeSpan.FromDays(3650);
    private readonly FakeTimeProvider time = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Advancing_the_clock_ends_keys_and_locks_but_not_leader_services(bool isNodeOfHost)
    {
        var (builder, terms) = (Hosts.Create(("Lutra:InMemory", "true")), Channel.CreateUnbounded<Leadership>());
        await using var node = isNodeOfHost ? null : await LutraNode.StartInMemoryAsync(time);
        if (node is null)
            builder.AddLutraNode().Services.AddSingleton<TimeProvider>(time);
        else
            builder.Services.AddSingleton<ILutraClient>(node);
        builder.Services.AddSingleton(terms).AddLeaderService<Leading>("leaders/one");
        using var host = builder.Build();
        await host.StartAsync();
        var (store, leadership) = (host.Services.GetRequiredService<ILutraClient>(), await terms.Reader.ReadAsync());
        await store.PutAsync("session", "ann", TimeSpan.FromMinutes(20));
        await using var held = await store.Locks.AcquireAsync("held");

        time.Advance(Decade);
        Assert.Null(await store.GetAsync("session"));
        Assert.Null((await store.Locks.StatusAsync("held")).Holder);
        Assert.True((await store.Transaction().If(leadership.IsHeld).Then(Do.Put("report", "done")).RunAsync()).Succeeded);
        await host.StopAsync();
    }

    private sealed class Leading(Channel<Leadership> terms) : ILeaderService
    {
        public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            await terms.Writer.WriteAsync(leadership, cancellationToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
