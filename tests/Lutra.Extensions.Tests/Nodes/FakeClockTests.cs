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

    [Fact]
    public async Task The_clock_of_an_application_expires_keys_but_not_what_the_application_holds()
    {
        var builder = Hosts.Create(("Lutra:InMemory", "true"));
        builder.AddLutraNode().Services.AddSingleton<TimeProvider>(time);
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<ILutraClient>();
        await store.PutAsync("session", "ann", TimeSpan.FromMinutes(20));
        await using var held = await store.Locks.AcquireAsync("held");
        await using var paused = await store.Locks.AcquireAsync("paused", new HoldOptions { Time = time });
        await using var lease = await store.HoldLeaseAsync(TimeSpan.FromSeconds(2));

        time.Advance(Decade);
        Assert.Null(await store.GetAsync("session"));
        Assert.Null((await store.Locks.StatusAsync("paused")).Holder);
        Assert.NotNull((await store.Locks.StatusAsync("held")).Holder);
        Assert.False(held.Lost.IsCancellationRequested);

        await store.RevokeLeaseAsync(lease.Id);
        await Poll.UntilAsync(() => lease.Lost.IsCancellationRequested);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_clock_that_is_passed_to_a_node_ends_locks_but_not_leader_services()
    {
        await using var node = await LutraNode.StartInMemoryAsync(time);
        var (builder, terms) = (Hosts.Create(), Channel.CreateUnbounded<Leadership>());
        builder.Services.AddSingleton<ILutraClient>(node).AddSingleton(terms).AddLeaderService<Leading>("leaders/one");
        using var host = builder.Build();
        await host.StartAsync();
        var leadership = await terms.Reader.ReadAsync();
        await using var held = await node.Locks.AcquireAsync("held");

        time.Advance(Decade);
        Assert.Null((await node.Locks.StatusAsync("held")).Holder);
        Assert.True((await node.Transaction().If(leadership.IsHeld).Then(Do.Put("report", "done")).RunAsync()).Succeeded);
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
