using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The code of docs/dotnet/state.md.</summary>
public sealed class StatePage
{
    [Fact]
    public async Task The_update_pays()
    {
        await using var store = await LutraNode.StartInMemoryAsync();
        var price = 5m;
        await store.PutJsonAsync("accounts/ann", 7);
        var paid = await store.UpdateAsync(["accounts/ann", "accounts/shop"], keys =>
        {
            var balance = keys.GetJson<decimal>("accounts/ann");
            if (balance < price)
                return false;
            keys.PutJson("accounts/ann", balance - price);
            keys.PutJson("accounts/shop", keys.GetJson<decimal>("accounts/shop") + price);
            return true;
        });
        Assert.Equal((true, 2, 5), (paid, await store.GetJsonAsync<int>("accounts/ann"), await store.GetJsonAsync<int>("accounts/shop")));
    }

    [Fact]
    public async Task The_state_machine_is_opened_upgraded_and_reverted()
    {
        await using var store = await LutraNode.StartInMemoryAsync();
        await ReserveAsync(store);
        var revision = store.Revision;
        await UpgradeAsync(store);
        await store.RevertStateMachineAsync("seats/", revision);

        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(store);
        builder.Services.AddStateMachine<Seats, Reserve, int>("seats/");
        using var host = builder.Build();
        Assert.Equal(2, await host.Services.GetRequiredService<Replicated<Seats, Reserve, int>>().SubmitAsync(new Reserve("cid")));
    }

    [Fact]
    public void The_tester_applies_commands()
    {
        var tester = new StateMachineTester<Seats, Reserve, int>();
        Assert.Equal(1, tester.Apply(new Reserve("ann")));
        Assert.Equal(2, tester.Apply(new Reserve("bob")));
    }

    [Fact]
    public void The_hotfix_takes_effect_with_its_version()
    {
        var seats = new FixedSeats { Taken = Enumerable.Range(1, 500).ToDictionary(seat => $"{seat}") };
        Assert.Equal(501, seats.Apply(new("ann"), new(default, 1)));
        Assert.Equal((0, 501), (seats.Apply(new("bob"), new(default, 2)), seats.Apply(new("ann"), new(default, 2))));
    }

    private static async Task ReserveAsync(ILutraClient store)
    {
        await using var seats = await store.ReplicateAsync<Seats, Reserve, int>("seats/");
        var seat = await seats.SubmitAsync(new Reserve("ann"));
        var taken = await seats.ReadAsync(state => state.Taken.Count);
        Assert.Equal((1, 1), (seat, taken));
    }

    private static async Task UpgradeAsync(ILutraClient store)
    {
        await using var seats = await store.ReplicateAsync<Seats, Reserve, int>("seats/", new StateMachineOptions { Version = 2 });
        await seats.EnableVersionAsync(2);
        Assert.Equal((2, 2), (await seats.SubmitAsync(new Reserve("bob")), seats.Version));
    }

    public sealed record Reserve(string Customer);

    public sealed class Seats : IStateMachine<Reserve, int>
    {
        public Dictionary<string, int> Taken { get; set; } = [];

        public int Apply(Reserve command, CommandContext context) =>
            Taken.TryGetValue(command.Customer, out var seat) ? seat : Taken[command.Customer] = Taken.Count + 1;
    }

    private sealed class FixedSeats : IStateMachine<Reserve, int>
    {
        public Dictionary<string, int> Taken { get; set; } = [];

        public int Apply(Reserve command, CommandContext context)
        {
            if (context.Version >= 2 && Taken.Count >= 500 && !Taken.ContainsKey(command.Customer))
                return 0;
            return Taken.TryGetValue(command.Customer, out var seat) ? seat : Taken[command.Customer] = Taken.Count + 1;
        }
    }
}
