using System.Collections.Immutable;
using System.Numerics;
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
    public async Task Unknown_members_stay_with_their_elements_when_reading_reorders_them()
    {
        await store.PutAsync(key, """[{"Name":"Bob","Mail":"bob@"},{"Name":"Ann","Mail":"ann@"}]""");
        await store.UpdateJsonAsync<ImmutableSortedSet<Ranked>>(key, old => old!.Add(new("Cy")));
        Assert.Equal("""[{"Name":"Ann","Mail":"ann@"},{"Name":"Bob","Mail":"bob@"},{"Name":"Cy"}]""", await TextAsync());
    }

    [Fact]
    public void What_cannot_come_back_is_refused_by_name()
    {
        Assert.Contains("Secretive.count would be lost", RefusalOf(new List<Secretive> { new Secretive().Count() }));
        Assert.Contains("Dog into a Animal, without Breed", RefusalOf<Animal>(new Dog("pug")));
        Assert.Contains("Basket.Owner would be lost", RefusalOf(new Basket { Owner = "ann" }));
        Assert.Contains("$.Undo", RefusalOf(new { Undo = ImmutableStack.Create(1, 2) }));
        var tuple = Assert.Throws<JsonException>(() => Do.PutJson(key, (1, 2), ValuesJson.Default.Pair));
        Assert.Contains(".Item1 would be lost", tuple.Message);

        string RefusalOf<T>(T value) => Assert.Throws<JsonException>(() => Do.PutJson(key, value)).Message;
    }

    [Fact]
    public async Task A_cache_returns_what_it_cannot_store_and_removes_the_older_value_everywhere()
    {
        var log = new ListLoggerProvider();
        await using var one = new CacheReplica(store, log: log);
        await using var other = new CacheReplica(store);
        var (plain, counted) = (new Secretive(), new Secretive().Count());
        Assert.Same(counted, await one.GetAsync(key, counted));

        await other.GetAsync(key, plain);
        Assert.NotSame(counted, await other.GetAsync(key, counted));
        await one.Values.SetAsync(key, counted);
        await Poll.UntilAsync(async () => await other.GetAsync(key, counted) == counted);
        Assert.Single(log.Lines, line => line.Contains("Secretive is not cached", StringComparison.Ordinal));
    }

    [Fact]
    public void A_value_that_would_read_back_as_other_JSON_or_not_at_all_is_refused()
    {
        var other = Assert.Throws<JsonException>(() => Do.PutJson(key, new[] { new Prefixed { Path = "a" } }));
        Assert.Contains("$[0].Path", other.Message);
        var unreadable = Assert.Throws<JsonException>(() => Do.PutJson(key, new List<int> { 1 }.AsReadOnly()));
        Assert.Contains("could never be read", unreadable.Message);
    }

    [Fact]
    public async Task Members_that_change_by_themselves_and_the_order_of_a_set_are_no_difference()
    {
        await store.PutJsonAsync(key, new Salted("otter"));
        Assert.Equal("otter", (await store.GetJsonAsync<Salted>(key))!.Name);
        await store.PutJsonAsync(key, Enumerable.Range(0, 20).Select(count => new Item { Count = count }).ToImmutableHashSet());
        Assert.Equal(20, (await store.GetJsonAsync<ImmutableHashSet<Item>>(key))!.Count);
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
        await store.UpdateJsonAsync<Order>(key, old => new([old!.Lines[2], old.Lines[1]], new() { ["x"] = old.ByName["x"] }));
        await store.UpdateAsync([key], keys => keys.PutJson(key, keys.GetJson<Order>(key)));
        Assert.Equal(
            """{"Lines":[{"Sku":"c","Count":1,"Gift":3},{"Sku":"b","Count":1,"Gift":2}],"ByName":{"x":{"Sku":"x","Count":1,"Gift":4}},"""
            + "\"Paid\":false}",
            await TextAsync());

        var unclear = await Assert.ThrowsAsync<JsonException>(async () =>
            await store.UpdateJsonAsync<Order>(key, old => old! with { Lines = [new("d", 1), old.Lines[1]] }));
        Assert.Contains("'Gift'", unclear.Message);

        await store.UpdateAsync([key], keys => keys.PutJson(key, new Line("new", 1)));
        Assert.Equal("""{"Sku":"new","Count":1}""", await TextAsync());
    }

    [Fact]
    public async Task Unknown_members_move_with_their_object_or_the_update_throws()
    {
        await store.PutAsync(key, """
            {"Open":[{"Sku":"a","Count":1,"Gift":1},{"Sku":"b","Count":1,"Gift":2}],"Done":[],
             "First":{"Sku":"x","Count":1,"Gift":3},"Last":{"Sku":"y","Count":1,"Note":4}}
            """);
        await store.UpdateJsonAsync<Board>(key, old => new([old!.Open[1], new("c", 1)], [old.Open[0]], old.Last, old.First));
        Assert.Equal(
            """{"Open":[{"Sku":"b","Count":1,"Gift":2},{"Sku":"c","Count":1}],"Done":[{"Sku":"a","Count":1,"Gift":1}],"""
            + """ "First":{"Sku":"y","Count":1,"Note":4},"Last":{"Sku":"x","Count":1,"Gift":3}}"""[1..],
            await TextAsync());

        Func<Board, Board>[] unclear =
        [
            old => old with { Open = [old.Open[1]], Done = [.. old.Done, old.Open[0] with { Count = 0 }] },
            old => old with { Last = null, Done = [.. old.Done, old.Last! with { Count = 0 }] },
            old => old with { Open = [old.Open[0]], Last = old.Open[1] with { Count = 0 } },
            old => old with { Done = [.. old.Done, old.Last! with { Count = 0 }], Last = new("z", 9) },
            old => old with { Last = old.Last! with { Count = 2 } },
            old => old with { Last = new("another", 7) },
        ];
        foreach (var update in unclear)
        {
            var refusal = await Assert.ThrowsAsync<JsonException>(async () => await store.UpdateJsonAsync<Board>(key, old => update(old!)));
            Assert.Contains("'Gift'", refusal.Message);
        }

        await store.UpdateJsonAsync<Board>(key, old => old! with { Open = [], Done = [] });
        await store.UpdateJsonAsync<Board>(key, old => old! with { Done = [old.Last!], Last = new("z", 1) });
        Assert.Equal(
            """{"Open":[],"Done":[{"Sku":"x","Count":1,"Gift":3}],"First":{"Sku":"y","Count":1,"Note":4},"Last":{"Sku":"z","Count":1}}""",
            await TextAsync());
    }

    [Fact]
    public async Task An_entry_of_a_dictionary_keeps_its_unknown_members_under_any_key_and_gives_them_to_no_successor()
    {
        await store.PutAsync(key, """{"ann":{"N":0,"Mail":"a"},"bob":{"N":0,"Mail":"b"}}""");
        await Assert.ThrowsAsync<JsonException>(async () =>
            await store.UpdateJsonAsync<Dictionary<string, Counter>>(key, old => new(old!) { ["ann"] = new(0) }));

        await store.UpdateJsonAsync<Dictionary<string, Counter>>(key, old => new() { ["ann"] = old!["ann"], ["bob"] = old["ann"] });
        Assert.Equal("""{"ann":{"N":0,"Off":false,"Mail":"a"},"bob":{"N":0,"Off":false,"Mail":"a"}}""", await TextAsync());
    }

    [Fact]
    public async Task Structures_keep_their_unknown_members_while_they_are_unchanged_and_in_their_place()
    {
        await store.PutAsync(key, """{"From":{"X":1,"Y":5},"To":{"X":2,"Y":6},"Via":[{"X":3,"Y":7},{"X":3,"Y":8}]}""");
        await store.UpdateJsonAsync<Route>(key, old => old! with { });
        Assert.Equal("""{"From":{"X":1,"Y":5},"To":{"X":2,"Y":6},"Via":[{"X":3,"Y":7},{"X":3,"Y":8}]}""", await TextAsync());

        Func<Route, Route>[] unclear =
        [
            old => old with { From = new(4) }, old => old with { From = old.To, To = old.From }, old => old with { Via = [new(3)] },
        ];
        foreach (var update in unclear)
            await Assert.ThrowsAsync<JsonException>(async () => await store.UpdateJsonAsync<Route>(key, old => update(old!)));
    }

    [Fact]
    public async Task An_omitted_default_is_refused_only_if_it_would_come_back_as_something_else()
    {
        await store.PutJsonAsync(key, new Sparse());
        Assert.Equal("""{"Retries":3}""", await TextAsync());
        Assert.Contains("Sparse.Retries would", Assert.Throws<JsonException>(() => Do.PutJson(key, new Sparse { Retries = 0 })).Message);
    }

    [Fact]
    public async Task Collections_come_back_behind_a_wrapper_or_a_copy_and_if_they_begin_as_null()
    {
        await store.PutJsonAsync(key, new Cart(["gift"]).Add("book").Add("pen"));
        await store.UpdateJsonAsync<Cart>(key, old => old!.Add("ink"));
        var cart = (await store.GetJsonAsync<Cart>(key))!;
        Assert.Equal(["book", "pen", "ink"], cart.Items.Select(item => item.Sku));
        Assert.Equal(["book", "pen", "ink"], cart.Names);
        Assert.Equal(["gift"], cart.Tags!);

        await using var cache = new CacheReplica(store);
        Assert.Equal(3, (await cache.GetAsync(key, cart)).Items.Count);
    }

    [Fact]
    public async Task A_result_is_not_taken_for_the_field_that_it_is_computed_from()
    {
        Assert.Contains("Product.price would", Assert.Throws<JsonException>(() => Do.PutJson(key, Product.Of(100, 0.1m))).Message);
        Assert.Contains("BigInteger.sign would", Assert.Throws<JsonException>(() => Do.PutJson(key, new BigInteger(12345))).Message);

        // As an earlier release stored and read them.
        await store.PutAsync(key, """{"Price":90,"Discount":0.1,"Sign":1}""");
        Assert.Equal(0, (await store.GetJsonAsync<Product>(key))!.Price);
        Assert.Equal(BigInteger.Zero, (await store.GetAsync(key))!.Json<BigInteger>());
    }

    [Fact]
    public async Task A_field_that_another_property_restores_is_left_to_it()
    {
        await store.PutJsonAsync(key, new Rounded { Exact = 1.4m });
        Assert.Equal(1.4m, (await store.GetJsonAsync<Rounded>(key))!.Exact);
    }

    [Fact]
    public async Task A_type_that_JSON_cannot_create_is_refused_until_it_names_a_constructor()
    {
        Assert.Contains("[JsonConstructor]", Assert.Throws<JsonException>(() => Do.PutJson(key, Closed.Of("ann"))).Message);
        await store.PutJsonAsync(key, Opened.Of("ann"));
        Assert.Equal("ann", (await store.GetJsonAsync<Opened>(key))!.Name);
    }

    [Fact]
    public async Task Unknown_members_follow_their_object_and_are_never_given_to_a_similar_one()
    {
        await store.PutAsync(key, """{"x":[{"Count":1,"Sku":"a","Gift":"a"},{"Count":2,"Sku":"a","Gift":"b"}]}""");
        await store.UpdateJsonAsync<Dictionary<string, List<Item>>>(key, old =>
        {
            old!["x"].ForEach(item => item.Count++);
            return old;
        });
        Assert.Equal("""{"x":[{"Count":2,"Sku":"a","Gift":"a"},{"Count":3,"Sku":"a","Gift":"b"}]}""", await TextAsync());

        await store.UpdateAsync([key], keys =>
        {
            var lists = keys.GetJson<Dictionary<string, List<Item>>>(key)!;
            lists["x"] = [lists["x"][1], lists["x"][0], new() { Count = 2, Sku = "c" }];
            lists["x"][0].Count = 2;
            keys.PutJson(key, lists);
        });
        Assert.Equal(
            """{"x":[{"Count":2,"Sku":"a","Gift":"b"},{"Count":2,"Sku":"a","Gift":"a"},{"Count":2,"Sku":"c"}]}""", await TextAsync());

        await store.PutAsync(key, """[{"Count":1,"Sku":"a","Gift":"a"},{"Count":2,"Sku":"b"}]""");
        await Assert.ThrowsAsync<JsonException>(async () =>
            await store.UpdateJsonAsync<List<Item>>(key, old => [old![1], new() { Count = 1, Sku = "c" }]));
        await store.PutAsync(key, """[{"Sku":"a","Count":1},{"Sku":"a","Count":2,"Gift":"b"}]""");
        await Assert.ThrowsAsync<JsonException>(async () =>
            await store.UpdateJsonAsync<List<Line>>(key, old => [.. old!.Select(line => line with { Count = line.Count + 1 })]));
    }

    private async Task<string> TextAsync() => (await store.GetAsync(key))!.Text();

    private sealed record Line(string? Sku, int Count);

    private sealed record Order(List<Line> Lines, Dictionary<string, Line> ByName);

    private sealed record Board(List<Line> Open, List<Line> Done, Line? First, Line? Last);

    private sealed record Counter(int N, bool Off = false);

    private readonly record struct Point(int X);

    private sealed record Route(Point From, Point To, Point[] Via);

    private sealed class Sparse
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Retries { get; set; } = 3;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; set; }
    }

    private sealed record Salted([property: JsonConverter(typeof(SaltConverter))] string Name);

    private sealed class SaltConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString()!.Split(' ')[0];

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{value} {Guid.NewGuid()}");
    }

    private sealed class Prefixed
    {
        public string? Path { get; set => field = $"/{value}"; }
    }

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

    private sealed class Item
    {
        public int Count { get; set; }

        public string? Sku { get; set; }

        [JsonIgnore]
        public Cart? Owner { get; set; }
    }

    private sealed class Cart
    {
        private readonly List<Item> items = [];
        private readonly HashSet<string> names = [];

        public Cart()
        {
        }

        public Cart(List<string> tags) => Tags = tags;

        public IReadOnlyCollection<Item> Items => items.AsReadOnly();

        public IEnumerable<string> Names => [.. names];

        public List<string>? Tags { get; }

        public Cart Add(string sku)
        {
            items.Add(new() { Sku = sku, Owner = this });
            names.Add(sku);
            return this;
        }
    }

    private sealed class Product
    {
        private decimal price;

        public decimal Price => price * (1 - Discount);

        public decimal Discount { get; set; }

        public static Product Of(decimal price, decimal discount) => new() { price = price, Discount = discount };
    }

    private sealed class Rounded
    {
        private decimal price;

        public decimal Exact { get => price; set => price = value; }

        public decimal Price => Math.Round(price);
    }

    private sealed class Closed
    {
        private Closed()
        {
        }

        public string? Name { get; private set; }

        public static Closed Of(string name) => new() { Name = name };
    }

    private sealed class Opened
    {
        [JsonConstructor]
        private Opened()
        {
        }

        public string? Name { get; private set; }

        public static Opened Of(string name) => new() { Name = name };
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

    private sealed record Ranked(string Name) : IComparable<Ranked>
    {
        public int CompareTo(Ranked? other) => string.CompareOrdinal(Name, other?.Name);
    }
}
