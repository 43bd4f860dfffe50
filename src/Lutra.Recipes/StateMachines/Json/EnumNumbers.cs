using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// The numbers of the enums in a state and its commands, by their place, as in <c>state.Orders.Status.Paid</c>. JSON stores only the
/// numbers, so code that gives a member another one would change the meaning of what is stored.
/// </summary>
internal sealed class EnumNumbers
{
    private readonly Dictionary<string, string> numbers = [];

    public EnumNumbers(JsonTypeInfo state, JsonTypeInfo command)
    {
        Add("state", state.Type, state.Options, []);
        Add("command", command.Type, command.Options, []);
    }

    public bool IsEmpty => numbers.Count == 0;

    /// <summary>Adds this code's members to the record of all earlier code.</summary>
    /// <exception cref="StateMachineException">A member has another number there.</exception>
    public byte[] AddTo(KeyValue? stored)
    {
        var known = new SortedDictionary<string, string>(stored?.Json(EnumJson.Default.EnumRecord).Enums ?? [], StringComparer.Ordinal);
        foreach (var (member, number) in numbers)
        {
            if (!known.TryAdd(member, number) && known[member] != number)
            {
                var name = member[(member.LastIndexOf('.') + 1)..];
                throw new StateMachineException(
                    $"The enum member {member} is {number} in this code, but was stored as {known[member]}. "
                    + $"Write {name} = {known[member]}, and give new members new numbers. "
                    + $"If the old number was never used, delete the key '{stored!.KeyText()}'.");
            }
        }

        return JsonSerializer.SerializeToUtf8Bytes(new(new(known)), EnumJson.Default.EnumRecord);
    }

    private void Add(string place, Type? declared, JsonSerializerOptions options, HashSet<Type> seen)
    {
        if (declared is null || !options.TryGetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared, out var contract))
            return;
        if (contract.Type.IsEnum)
            AddMembers(place, contract);
        if (contract.Kind == JsonTypeInfoKind.Object && !seen.Add(contract.Type))
            return;
        if (contract.ElementType != contract.Type)
            Add(place, contract.ElementType, options, seen);
        foreach (var property in contract.Properties.Where(each => each.CustomConverter is null && JsonMembers.IsRestored(each, contract)))
            Add($"{place}.{property.Name}", property.PropertyType, options, seen);
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
            Add($"{place}.{derived.TypeDiscriminator}", derived.DerivedType, options, seen);
    }

    private void AddMembers(string place, JsonTypeInfo contract)
    {
        foreach (var name in Enum.GetNames(contract.Type))
        {
            // A converter may write the name instead.
            if (JsonSerializer.SerializeToElement(Enum.Parse(contract.Type, name), contract) is { ValueKind: JsonValueKind.Number } number)
                numbers[$"{place}.{name}"] = number.GetRawText();
        }
    }
}

/// <summary>The value of the key <c>enums</c> (docs/formats.md).</summary>
internal sealed record EnumRecord([property: JsonPropertyName("enums")] Dictionary<string, string>? Enums);

[JsonSerializable(typeof(EnumRecord))]
internal sealed partial class EnumJson : JsonSerializerContext;
