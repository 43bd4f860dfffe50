using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>Types whose JSON does not name their case are refused, because an update would undo changes to them.</summary>
public sealed class UnionTests(RunningStore running)
{
    private const string Refusal = "is a union or has a type classifier";

    private readonly LutraNode store = running.Node;
    private readonly string key = $"{Guid.NewGuid()}";

    [Fact]
    public async Task A_union_is_read_but_not_written()
    {
        var refused = await Assert.ThrowsAsync<JsonException>(async () => await store.PutJsonAsync(key, new Box<Pet> { Content = 7 }));
        Assert.StartsWith($"Box`1 cannot be stored. Pet {Refusal}", refused.Message);

        await store.PutAsync(key, """{"Content":{"Name":"Tom"}}""");
        Assert.Equal(new Cat("Tom"), (await store.GetJsonAsync<Box<Pet>>(key))!.Content.Value);
        refused = await Assert.ThrowsAsync<JsonException>(async () => await store.UpdateJsonAsync<Box<Pet>>(key, old => old!));
        Assert.Contains($"Pet {Refusal}", refused.Message);
    }

    [Fact]
    public async Task An_update_of_a_classified_type_is_refused()
    {
        await store.PutAsync(key, """{"Content":{"Token":"secret"}}""");
        var refused = await Assert.ThrowsAsync<JsonException>(
            async () => await store.UpdateJsonAsync<Box<Login>>(key, _ => new() { Content = new TokenLogin() }));
        Assert.Contains($"Login {Refusal}", refused.Message);
    }

    [Fact]
    public void A_state_machine_refuses_both()
    {
        Assert.Contains($"Pet {Refusal}", Assert.Throws<StateMachineException>(() => new StateMachineTester<Box<Pet>, int, int>()).Message);
        Assert.Contains(Refusal, Assert.Throws<StateMachineException>(() => new StateMachineTester<Box<Login>, int, int>()).Message);
    }

    private union Pet(Cat, int);

    private sealed record Cat(string Name);

    private sealed class Box<T> : IStateMachine<int, int>
    {
        public T? Content { get; set; }

        public int Apply(int command, CommandContext context) => command;
    }

    [JsonPolymorphic(TypeClassifier = typeof(Classifier))]
    [JsonDerivedType(typeof(TokenLogin))]
    private class Login;

    private sealed class TokenLogin : Login
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Token { get; set; }
    }

    private sealed class Classifier : JsonTypeClassifierFactory<Login>
    {
        public override JsonTypeClassifier CreateJsonClassifier(JsonTypeClassifierContext context, JsonSerializerOptions options) =>
            (ref _) => typeof(TokenLogin);
    }
}
