using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Keys;

public sealed class ReflectedJsonTests(RunningStore store)
{
    private readonly string key = $"{Guid.NewGuid()}";

    [Fact]
    public async Task Camel_case_is_read_unless_a_supplied_contract_says_otherwise()
    {
        await store.Node.PutAsync(key, """{"price":5}""");
        Assert.Equal(new Item(5), await store.Node.GetJsonAsync<Item>(key));
        var exact = JsonSerializerOptions.Default.GetTypeInfo<Item>();
        Assert.Equal(new Item(0), await store.Node.GetJsonAsync(key, exact));
    }

    [Theory]
    [InlineData("""{"Price":5,"price":6}""")]
    [InlineData("""{"price":"low","Price":5}""")]
    public async Task Names_of_a_document_that_differ_only_in_case_stay_apart(string json)
    {
        await store.Node.PutAsync(key, $"[{json}]");
        var found = (await store.Node.GetAsync(key))!;
        Assert.Equal(new Item(5), found.Json<Item[]>()[0]);
        Assert.Equal(2, found.Json<JsonObject[]>()[0].Count);
    }

    [Fact]
    public async Task An_invalid_value_in_camel_case_throws_and_a_node_keeps_exact_keys()
    {
        await store.Node.PutAsync(key, """{"price":"low"}""");
        var found = (await store.Node.GetAsync(key))!;
        Assert.Throws<JsonException>(() => found.Json<Item>());
        Assert.Null(found.Json<JsonNode>()["Price"]);
    }

    [Fact]
    public async Task Tuples_come_back_at_any_depth_and_length()
    {
        await RoundTripAsync((7, "eight"));
        await RoundTripAsync(new { Pair = (1, new Item(2)) });
        await RoundTripAsync((1, 2, 3, 4, 5, 6, 7, 8, 9));
    }

    [Fact]
    public async Task Properties_and_fields_are_written_even_if_names_differ_only_in_case()
    {
        Assert.Equal("""{"Price":5,"Scratch":1}""", await RoundTripAsync(new Item(5)));
        Assert.Equal("""[{"Id":1,"ID":2}]""", await RoundTripAsync<Twins[]>([new() { Id = 1, ID = 2 }]));
    }

    [Fact]
    public async Task Collections_without_a_setter_are_filled_and_keep_their_comparer()
    {
        foreach (var guest in (string[])["ann", "bob", "cy"])
            await store.Node.UpdateAsync([key], keys => keys.PutJson(key, (keys.GetJson<Show>(key) ?? new("Otters")).Invite(guest)));
        var show = (await store.Node.GetJsonAsync<Show>(key))!;
        Assert.Equal(JsonSerializer.Serialize(new Show("Otters").Invite("ann").Invite("bob").Invite("cy")), JsonSerializer.Serialize(show));
        Assert.Equal(2, show.Seats["ANN"]);
    }

    [Fact]
    public async Task A_collection_without_a_setter_stays_as_it_is_if_it_is_null_and_throws_if_its_elements_are_unreadable()
    {
        await store.Node.PutAsync(key, """{"title":"Otters","guests":null,"parts":[{}]}""");
        Assert.Equal(["host"], (await store.Node.GetJsonAsync<Show>(key))!.Guests);
        var lost = await Assert.ThrowsAsync<JsonException>(async () => await store.Node.GetJsonAsync<Unreadable>(key));
        Assert.Contains("$.parts[0]", lost.Message);
    }

    private async Task<string> RoundTripAsync<T>(T value)
        where T : notnull
    {
        await store.Node.PutJsonAsync(key, value);
        var found = (await store.Node.GetAsync(key))!;
        Assert.Equal(value, found.Json<T>());
        return found.Text();
    }

    private sealed record Unreadable(string Title)
    {
        public List<IDisposable> Parts { get; } = [];
    }

    private sealed record Show(string Title)
    {
        private readonly List<string> letters = [];

        public List<string> Guests { get; } = ["host"];

        public List<string> Alias => Guests;

        public IReadOnlyList<string> Invitations => letters;

        public Dictionary<string, int> Seats { get; } = new(StringComparer.OrdinalIgnoreCase);

        public Queue<string> Line { get; } = [];

        public Stack<string> Coats { get; } = [];

        public JsonArray Notes { get; } = [];

        public int[] Counts { get; } = new int[1];

        public Show Invite(string guest)
        {
            Guests.Add(guest);
            letters.Add(guest);
            Line.Enqueue(guest);
            Coats.Push(guest);
            Notes.Add(guest);
            Seats[guest] = Guests.Count;
            Counts[0]++;
            return this;
        }
    }

    private sealed record Item(int Price)
    {
        public int Scratch = 1;
    }

    private sealed record Twins
    {
        public int Id { get; init; }

        public int ID { get; init; }
    }
}
