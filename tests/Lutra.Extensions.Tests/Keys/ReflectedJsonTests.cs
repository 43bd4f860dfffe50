using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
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
        var exact = (JsonTypeInfo<Item>)JsonSerializerOptions.Default.GetTypeInfo(typeof(Item));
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
    public async Task Types_with_properties_are_written_as_by_default_even_if_names_differ_only_in_case()
    {
        Assert.Equal("""{"Price":5}""", await RoundTripAsync(new Item(5)));
        Assert.Equal("""[{"Id":1,"ID":2}]""", await RoundTripAsync<Twins[]>([new() { Id = 1, ID = 2 }]));
    }

    private async Task<string> RoundTripAsync<T>(T value)
        where T : notnull
    {
        await store.Node.PutJsonAsync(key, value);
        var found = (await store.Node.GetAsync(key))!;
        Assert.Equal(value, found.Json<T>());
        return found.Text();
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
