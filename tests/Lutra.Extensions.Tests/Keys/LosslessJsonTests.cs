using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Caching;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>What was stored comes back, or the call throws and names the member.</summary>
public sealed partial class LosslessJsonTests(RunningStore running)
{
    private readonly LutraNode store = running.Node;
    private readonly string key = $"{Guid.NewGuid()}";

    [Fact]
    public async Task A_private_setter_comes_back_by_reflection_through_a_context_and_from_a_cache()
    {
        await store.PutJsonAsync(key, new Account().Deposit(100));
        await store.UpdateJsonAsync<Account>(key, old => old!.Deposit(5));
        await store.UpdateJsonAsync(key, old => old!.Deposit(5), ValuesJson.Default.Account);
        Assert.Equal("""{"Balance":110}""", await TextAsync());

        await using var cache = new CacheReplica(store);
        Assert.Equal(100, (await cache.GetAsync(key, new Account().Deposit(100))).Balance);
    }

    [Fact]
    public async Task Fields_properties_without_setters_and_stacks_come_back()
    {
        var parcel = new Parcel { Weight = 3, Labels = new(["bottom", "top"]) };
        parcel.Scan();
        await store.PutJsonAsync(key, parcel);
        var read = (await store.GetJsonAsync<Parcel>(key))!;
        Assert.Equal((parcel.Id, 3, 1, "top"), (read.Id, read.Weight, read.Scans, read.Labels.Peek()));
    }

    [Fact]
    public async Task What_cannot_come_back_is_refused_by_name()
    {
        Assert.Contains("Secretive.count would be lost", RefusalOf(new List<Secretive> { new Secretive().Count() }));
        Assert.Contains("Dog into a Animal, without Breed", RefusalOf<Animal>(new Dog("pug")));
        Assert.Contains("Basket.Owner would be lost", RefusalOf(new Basket { Owner = "ann" }));
        Assert.Contains("$.Undo", RefusalOf(new { Undo = ImmutableStack.Create(1, 2) }));
        var tuple = Assert.Throws<JsonException>(() => Do.PutJson(key, (1, 2), ValuesJson.Default.Pair));
        Assert.Contains(".Item1 would be lost", tuple.Message);

        await using var cache = new CacheReplica(store);
        var refused = await Assert.ThrowsAsync<JsonException>(async () => await cache.GetAsync(key, new Secretive().Count()));
        Assert.Contains("Secretive.count", refused.Message);

        string RefusalOf<T>(T value) => Assert.Throws<JsonException>(() => Do.PutJson(key, value)).Message;
    }

    [Fact]
    public async Task Computed_and_ignored_members_and_a_smaller_type_are_no_loss()
    {
        await store.PutJsonAsync(key, new Harmless { Price = 2.5m, Note = "not stored" });
        var read = (await store.GetJsonAsync<Harmless>(key))!;
        Assert.Equal((2.5m, 5m, null), (read.Price, read.Double, read.Note));
        Assert.Equal(new Line(null, 0), await store.GetJsonAsync<Line>(key));
    }

    [Fact]
    public async Task An_update_keeps_unknown_members_at_any_depth()
    {
        await store.PutAsync(key, """
            {"lines":[{"Sku":"a","Count":1,"Gift":1},{"Sku":"b","Count":1,"Gift":2},{"Sku":"c","Count":1,"Gift":3}],
             "ByName":{"x":{"Sku":"x","Count":1,"Gift":4},"y":{"Sku":"y","Count":1,"Gift":5}},"Paid":false}
            """);
        await store.UpdateJsonAsync<Order>(key, old => new(
            [old!.Lines[2], old.Lines[1] with { Count = 2 }], new() { ["x"] = old.ByName["x"] }));
        await store.UpdateAsync([key], keys => keys.PutJson(key, keys.GetJson<Order>(key)));
        Assert.Equal(
            """{"Lines":[{"Sku":"c","Count":1,"Gift":3},{"Sku":"b","Count":2,"Gift":2}],"ByName":{"x":{"Sku":"x","Count":1,"Gift":4}},"""
            + "\"Paid\":false}",
            await TextAsync());

        var unclear = await Assert.ThrowsAsync<JsonException>(async () =>
            await store.UpdateJsonAsync<Order>(key, old => old! with { Lines = [new("d", 1), old.Lines[1]] }));
        Assert.Contains("'Gift'", unclear.Message);

        await store.UpdateAsync([key], keys => keys.PutJson(key, new Line("new", 1)));
        Assert.Equal("""{"Sku":"new","Count":1}""", await TextAsync());
    }

    private async Task<string> TextAsync() => (await store.GetAsync(key))!.Text();

    private sealed record Line(string? Sku, int Count);

    private sealed record Order(List<Line> Lines, Dictionary<string, Line> ByName);

    private record Animal;

    private sealed record Dog(string Breed) : Animal;

    private sealed class Account
    {
        public decimal Balance { get; private set; }

        public Account Deposit(decimal amount)
        {
            Balance += amount;
            return this;
        }
    }

    private sealed class Parcel
    {
        public int Weight;
        private int scans;

        public Guid Id { get; } = Guid.NewGuid();

        public int Scans => scans;

        public Stack<string> Labels { get; set; } = [];

        public void Scan() => scans++;
    }

    private sealed class Secretive
    {
        private int count;

        public Secretive Count() => new() { count = count + 1 };
    }

    private sealed class Basket : List<int>
    {
        public string? Owner { get; set; }
    }

    private sealed class Harmless
    {
        private readonly Lock gate = new();
        private int cents;
        private decimal? twice;

        public decimal Price { get => cents / 100m; set => cents = (int)(value * 100); }

        public decimal Double
        {
            get
            {
                lock (gate)
                    return twice ??= 2 * Price;
            }
        }

        public Animal Mascot => new Dog("pug");

        public DateTime Now => DateTime.UtcNow;

        [JsonIgnore]
        public string? Note { get; set; }
    }

    [JsonSerializable(typeof(Account)), JsonSerializable(typeof((int, int)), TypeInfoPropertyName = "Pair")]
    private sealed partial class ValuesJson : JsonSerializerContext;
}
