using System.Text.Json.Serialization;
using Lutra;
using Lutra.Client;

await using var store = LutraClient.Connect(args[0]);
var options = new StateMachineOptions { OnWarning = warning => Console.WriteLine(warning.Message) };
try
{
    await using var lossy = await store.ReplicateAsync<Lossy, string, int>("lossy/", States.Default, options);
}
catch (StateMachineException refused)
{
    Console.WriteLine($"Refused: {refused.Message}");
}

await using var sound = await store.ReplicateAsync<Sound, string, int>("sound/", States.Default, options);
Console.WriteLine($"Result: {await sound.SubmitAsync("ann")}");

internal sealed class Lossy : IStateMachine<string, int>
{
    private int count;

    public int Apply(string command, CommandContext context) => ++count;
}

internal sealed class Sound : IStateMachine<string, int>
{
    [JsonIgnore]
    private int cache;

    [JsonPropertyName("other")]
    public Dictionary<Guid, Seat> Seats { get; set; } = new() { [Guid.Empty] = new(1) };

    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedSet<string> Names { get; } = new(StringComparer.Ordinal);

    public int Apply(string command, CommandContext context) => ++cache;
}

internal readonly record struct Seat(int Number);

[JsonSerializable(typeof(Lossy)), JsonSerializable(typeof(Sound)), JsonSerializable(typeof(string))]
internal sealed partial class States : JsonSerializerContext;
