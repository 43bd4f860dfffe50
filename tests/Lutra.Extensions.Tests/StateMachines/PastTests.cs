using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>New code does not change the meaning of what earlier code has stored.</summary>
public sealed class PastTests(RunningStore running) : JournalTest(running)
{
    private enum First { Open, Paid, Cancelled }

    private enum Extended { Open, Settled, Cancelled, Refunded }

    private enum Reordered { Open, Refunded, Paid, Cancelled }

    [Fact]
    public async Task A_disposed_copy_leaves_no_command_for_new_code_to_replay()
    {
        await using (var old = await Store.Node.ReplicateAsync<Hall, Purchase, Ticket>(Prefix))
            await old.SubmitAsync(new(1, null));
        await using var dear = await Store.Node.ReplicateAsync<DearHall, Purchase, Ticket>(Prefix);
        Assert.Equal(10, await dear.ReadAsync(hall => hall.Tickets[1].Price));
    }

    [Fact]
    public async Task An_enum_may_grow_and_rename_its_members_but_not_renumber_them()
    {
        await using (var first = await Store.Node.ReplicateAsync<Orders<First>, int, int>(Prefix))
            await first.SubmitAsync((int)First.Paid);
        Assert.Contains(
            "state.All.Paid is 2 in this code, but was stored as 1. Write Paid = 1",
            await FailureAsync(async () => await Store.Node.ReplicateAsync<Orders<Reordered>, int, int>(Prefix)));

        await using var extended = await Store.Node.ReplicateAsync<Orders<Extended>, int, int>(Prefix);
        Assert.Equal(Extended.Settled, await extended.ReadAsync(orders => orders.All[0]));
    }

    [Fact]
    public void A_property_of_a_collection_class_is_refused() => Assert.StartsWith(
        "Basket.Owner would be lost", Assert.Throws<StateMachineException>(() => new StateMachineTester<Shopper, int, int>()).Message);

    private sealed class Orders<T> : IStateMachine<int, int>
        where T : Enum
    {
        public List<T> All { get; set; } = [];

        public int Apply(int command, CommandContext context)
        {
            All.Add((T)(object)command);
            return All.Count;
        }
    }

    private sealed class Basket : List<int>
    {
        public string? Owner { get; set; }
    }

    private sealed class Shopper : IStateMachine<int, int>
    {
        public Basket Basket { get; set; } = [];

        public int Apply(int command, CommandContext context) => Basket.Count;
    }
}
