using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;
using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>The usual mistakes in a state machine are found without a store, and correct ones pass.</summary>
public sealed partial class MistakeTests
{
    [Fact]
    public void The_first_element_of_a_HashSet_is_found_although_it_differs_only_later()
    {
        var tester = new StateMachineTester<Seats, int, int>();
        Assert.Equal(1, tester.Apply(0));
        tester.Apply(1);
        Assert.Contains("$ is 2 instead of 1", FailureOf(() => tester.Apply(0)));
    }

    [Fact]
    public void Random_numbers_are_found() =>
        Assert.Contains("another state", FailureOf(() => new StateMachineTester<Journal, string, int>().Apply("random")));

    [Fact]
    public void A_comparer_is_refused_unless_JSON_keeps_it()
    {
        Assert.Contains("Names.Known would lose its comparer", FailureOf(() => _ = new StateMachineTester<Names, string, bool>()));
        var sorted = new StateMachineTester<SortedNames, string, string>();
        Assert.Equal(("ann", "Bob", "Bob"), (sorted.Apply("ann"), sorted.Apply("Bob"), sorted.Apply("cid")));
    }

    [Fact]
    public void A_correct_state_machine_passes_with_its_exceptions_versions_and_time()
    {
        var tester = new StateMachineTester<LaterJournal, string, int>();
        for (var number = 1; number <= 50; number++)
            Assert.Equal(number, tester.Apply("a"));
        Assert.Throws<FormatException>(() => tester.Apply("throw"));
        (tester.Version, tester.Time) = (2, DateTimeOffset.UnixEpoch);
        tester.Apply("context");
        Assert.Equal(("1970-01-01 00:00:00Z 2", 7), (tester.State.Entries[^1], tester.State.Letters));
    }

    [Fact]
    public void Data_that_JSON_drops_is_refused_at_any_depth()
    {
        Assert.StartsWith("PrivateField.count would be lost", FailureOf(Open<List<PrivateField>>));
        Assert.StartsWith("NoSetter.Items would be lost", FailureOf(Open<Dictionary<string, NoSetter>>));
        Assert.StartsWith("PrivateSetter.Count would be lost", FailureOf(Open<PrivateSetter>));
        Assert.Contains("reverses a stack", FailureOf(Open<Stack<string>>));
        Assert.DoesNotContain("JsonInclude", FailureOf(Open<NoSetter>));
        Assert.Contains("Use another type", FailureOf(Open<PriorityQueue<int, int>>));
        Assert.Contains("would be lost", FailureOf(() => _ = new StateMachineTester<Holder<(int, int)>, Shape, int>(Generated.Default)));
        Assert.Contains("lacks [JsonSerializable(typeof(Seats))]",
            FailureOf(() => _ = new StateMachineTester<Seats, int, int>(Generated.Default)));
    }

    [Fact]
    public void Data_that_JSON_restores_is_accepted()
    {
        Open<Restored>();
        Open<(int Seat, string Name)?>();
        Open<ImmutableDictionary<Guid, KeyValuePair<DateTimeOffset, Tuple<decimal, Uri>>>>();
        Assert.Equal(1, new StateMachineTester<Holder<Restored>, Shape, int>(Generated.Default).Apply(new Circle(1)));
    }

    [Fact]
    public void A_command_of_the_type_object_is_refused() =>
        Assert.Contains("type object", FailureOf(() => new StateMachineTester<Untyped, object, int>().Apply(new Colour())));

    [Fact]
    public void An_object_that_JSON_turns_into_its_base_type_is_refused_in_a_command_and_in_the_state()
    {
        var tester = new StateMachineTester<Painter, Colour, int>();
        Assert.Contains("A Colour cannot be written as JSON: It would turn a Tint", FailureOf(() => tester.Apply(new Tint(1))));
        Assert.Contains("A Painter cannot be written as JSON: It would turn a Tint", FailureOf(() => tester.Apply(new Colour())));
    }

    [Theory]
    [InlineData("""{"a":[1,2],"b":{"c":1,"d":2}}""", """{"b":{"d":2,"c":1},"a":[2,1]}""", null)]
    [InlineData("""{"b":{"c":1,"d":2}}""", """{"b":{"c":2,"d":1}}""", "$.b.c differs")]
    [InlineData("""{"a":[1,1,2]}""", """{"a":[1,2,2]}""", "$.a differs")]
    [InlineData("""[[1,2],[3]]""", """[[1],[2,3]]""", "$ differs")]
    [InlineData("""{"a":1}""", """{"a":"1"}""", "$.a differs")]
    [InlineData("""{"a":{}}""", """{"a":{"b":null}}""", "$.a differs")]
    public void Documents_are_compared_regardless_of_order(string one, string other, string? difference) =>
        Assert.Equal(difference, JsonFingerprint.Difference(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other)));

    [Fact]
    public void A_fingerprint_is_that_of_stored_snapshots_wherever_its_document_is_split()
    {
        Assert.Equal("fcd14d3864693a82", JsonFingerprint.Of("""{"All":{}}"""u8));
        var document = """{"a":[12,{"b":"text"},[],null],"c":-1.5}"""u8;
        for (var split = 0; split <= document.Length; split++)
        {
            var hasher = new JsonHasher();
            hasher.Add(document[..split]);
            Assert.Equal(JsonFingerprint.Of(document), JsonFingerprint.Format(hasher.Finish(document[split..])));
        }
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("""{"command":""")]
    [InlineData("""{"time":"noon"}""")]
    [InlineData("""{"later":1}""")]
    public void A_record_that_is_not_known_is_refused(string line) =>
        Assert.Contains("cannot read", FailureOf(() => LogRecord.DecodeAll(Encoding.UTF8.GetBytes(line))));

    private static string FailureOf(Action call) => Assert.Throws<StateMachineException>(call).Message;

    private static void Open<T>() => _ = new StateMachineTester<Holder<T>, Shape, int>();

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape(string Name);

    private sealed record Circle(int Radius) : Shape("circle");

    private record Colour;

    private sealed record Tint(int Strength) : Colour;

    private sealed class Untyped : IStateMachine<object, int>
    {
        public int Apply(object command, CommandContext context) => 0;
    }

    private sealed class Painter : IStateMachine<Colour, int>
    {
        public Colour? Last { get; set; }

        public int Apply(Colour command, CommandContext context)
        {
            Last = new Tint(1);
            return 0;
        }
    }

    private sealed class Holder<T> : IStateMachine<Shape, int>
    {
        public T? Value { get; set; }

        public int Apply(Shape command, CommandContext context) => ((Circle)command).Radius;
    }

    // 0 takes a seat, and another number gives that one back.
    private sealed class Seats : IStateMachine<int, int>
    {
        public HashSet<int> Free { get; set; } = [1, 2, 3];

        public int Apply(int command, CommandContext context)
        {
            var seat = command == 0 ? Free.First() : command;
            return Free.Remove(seat) || Free.Add(seat) ? seat : 0;
        }
    }

    private sealed class Names : IStateMachine<string, bool>
    {
        public HashSet<string> Known { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public bool Apply(string command, CommandContext context) => Known.Add(command);
    }

    private sealed class SortedNames : IStateMachine<string, string>
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public SortedSet<string> Known { get; } = new(StringComparer.Ordinal);

        public IReadOnlyDictionary<string, int> Immutable { get; set; } = ImmutableDictionary<string, int>.Empty;

        public Dictionary<string, int> Ordinal { get; set; } = new(StringComparer.Ordinal);

        public string Apply(string command, CommandContext context) => Known.Add(command) ? Known.Min! : "";
    }

    private sealed class PrivateField
    {
        private int count;

        public int Next() => ++count;
    }

    private sealed class NoSetter
    {
        public List<int> Items { get; } = [];
    }

    private sealed class PrivateSetter
    {
        public int Count { get; private set; }
    }

    private sealed class Restored(int fromConstructor)
    {
        [JsonIgnore]
        private readonly List<int> cache = [];

        public int FromConstructor { get; } = fromConstructor;

        [JsonPropertyName("other")]
        public int Renamed { get; init; }

        [JsonInclude]
        internal int Included { get; set; }

        [JsonIgnore]
        public int Ignored { get; }

        public int Computed => cache.Count;
    }

    [JsonSerializable(typeof(Holder<Restored>)), JsonSerializable(typeof(Holder<(int, int)>)), JsonSerializable(typeof(Shape))]
    private sealed partial class Generated : JsonSerializerContext;
}
