using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Recipes.StateMachines.Json;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed partial class KnownPropertiesTests
{
    [Theory]
    [InlineData("""{}""", null)]
    [InlineData("""{"Rows":{"a":[{"Who":"x"},{"Name":"y"}]}}""", "Name>Who")]
    [InlineData("""{"Rows":{"a":[{"who":"x"}]}}""", "who>Who")]
    [InlineData("""{"Rows":{"a":[{"Who":"x","Old":[1]},{},null]}}""", "Old>")]
    [InlineData("""{"Rows":{"a":[{"Who":"x","Old":1},{"Name":null}]}}""", "Name>Who")]
    [InlineData("""{"Rows":{"a":[{"Who":"x","A":0.0,"B":[],"C":{},"D":null,"E":"","F":false,"Length":1}]}}""", null)]
    [InlineData("""{"Shapes":[{"kind":2,"Side":1},{"kind":"circle","Radius":1}]}""", null)]
    [InlineData("""{"Shapes":[{"kind":"circle","Side":1}]}""", "Side>Radius")]
    [InlineData("""{"Shapes":{"$id":"1","$values":[{"$id":"2","kind":2,"Edge":1}]}}""", "Edge>Side")]
    [InlineData("""{"Open":{"Anything":{"a":1}}}""", null)]
    public void A_rename_is_an_unknown_and_a_missing_property_of_one_object(string document, string? expected) => Assert.All(
        [JsonSerializerOptions.Default.GetTypeInfo<Hall>(), HallJson.Default.Hall],
        contract => Assert.Equal(
            expected,
            new KnownProperties(contract).FindUnknown(Encoding.UTF8.GetBytes(document)) is var (_, name, to) ? $"{name}>{to}" : null));

    [Fact]
    public void Names_match_as_the_options_say() =>
        Assert.Null(new KnownProperties(JsonSerializerOptions.Web.GetTypeInfo<Seat>()).FindUnknown("""{"WHO":"x"}"""u8));

    [Fact]
    public void An_added_property_costs_no_memory_in_a_large_state()
    {
        var known = new KnownProperties(HallJson.Default.Hall);
        var document = Encoding.UTF8.GetBytes($$"""{"Shapes":[{{string.Join(',', Enumerable.Repeat("{\"kind\":2}", 50_000))}}]}""");
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Null(known.FindUnknown(document));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, (document.Length / 10) + Allocations.SlackBytes);
    }

    private sealed record Hall(Dictionary<string, List<Seat>> Rows, Shape[] Shapes, Open Open, Hall? Annex);

    private sealed record Seat(string Who, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note)
    {
        public int Length => Who.Length;
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind"), JsonDerivedType(typeof(Circle), "circle"), JsonDerivedType(typeof(Square), 2)]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record Square(int Side) : Shape;

    private sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    [JsonSerializable(typeof(Hall)), JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    private sealed partial class HallJson : JsonSerializerContext;
}
