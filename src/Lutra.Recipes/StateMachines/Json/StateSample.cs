using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// What a state's JSON does not show: which mutable objects it shares, and the comparers of its collections. Commands wait while it is
/// taken, so it covers only the beginning of a large state.
/// </summary>
internal sealed class StateSample
{
    private const int ElementsMax = 1000;
    private const int ObjectsMax = 20_000;

    private static readonly string[] ReadOnlyCollections = ["ReadOnly", "Immutable", "IEnumerable"];

    private readonly HashSet<(Place First, Place Second)> shared = [];
    private readonly HashSet<(Place Place, Type Comparer)> comparers = [];

    public StateSample(object state, JsonTypeInfo root)
    {
        Dictionary<object, Place> places = new(ReferenceEqualityComparer.Instance);
        Dictionary<JsonTypeInfo, bool> mutable = [];
        List<Part> parts = [new(state, root, new(root.Type, "this"))];
        for (var at = 0; at < parts.Count; at++)
        {
            var (value, contract, place) = parts[at];
            if (!mutable.TryGetValue(contract, out var isMutable))
                mutable[contract] = isMutable = IsMutable(contract);
            if (isMutable && value is not Array { Length: 0 } && !places.TryAdd(value, place))
            {
                shared.Add((places[value], place));
                continue;
            }

            if (value is IEnumerable && (StateShape.ComparerOf(value) ?? StateShape.ComparerOf(value, "KeyComparer")) is { } comparer)
                comparers.Add((place, comparer));
            parts.AddRange(PartsOf(parts[at]).OfType<Part>().Take(ObjectsMax - parts.Count));
        }
    }

    /// <summary>Describes what the same state has lost after it was saved and loaded.</summary>
    public IEnumerable<string> LossesIn(StateSample loaded)
    {
        foreach (var (first, second) in shared.Except(loaded.shared))
        {
            yield return $"{first} and {second} share a mutable object, which JSON turns into two. "
                + "Keep it in one place, and only its key in the other.";
        }

        foreach (var (place, _) in comparers.Except(loaded.comparers).Where(lost => loaded.comparers.Any(kept => kept.Place == lost.Place)))
        {
            yield return $"A collection in {place} loses its comparer. Normalize its keys instead, or make it a mutable property of a "
                + "class without constructor parameters, which begins empty with that comparer and is marked "
                + "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)].";
        }
    }

    private static IEnumerable<Part?> PartsOf(Part whole)
    {
        var (value, contract, place) = whole;
        if (contract.Kind == JsonTypeInfoKind.Object)
        {
            return contract.Properties.Where(property => property.CustomConverter is null && JsonMembers.IsRestored(property, contract))
                .Select(each => PartOf(each.Get!(value), each.PropertyType, contract.Options, new(contract.Type, each.Name)));
        }

        var elements = contract.Kind == JsonTypeInfoKind.Dictionary ? (value as IDictionary)?.Values : value as IEnumerable;
        return elements is null || JsonMembers.CompositeOf(contract.ElementType, contract.Options) is null
            ? []
            : elements.Cast<object?>().Take(ElementsMax).Select(element => PartOf(element, contract.ElementType, contract.Options, place));
    }

    private static Part? PartOf(object? value, Type? declared, JsonSerializerOptions options, Place place)
    {
        if (value is null || JsonMembers.CompositeOf(declared, options) is not { } contract)
            return null;
        var derived = contract.PolymorphismOptions is null ? null : JsonMembers.CompositeOf(value.GetType(), options);
        return new(value, derived ?? contract, place);
    }

    private static bool IsMutable(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.Object
        ? contract.Properties.Any(property => property.Set is not null && IsAssignable(property.AttributeProvider))
        : !Array.Exists(ReadOnlyCollections, name => contract.Type.Name.Contains(name, StringComparison.Ordinal));

    private static bool IsAssignable(ICustomAttributeProvider? member) => member is PropertyInfo { SetMethod: { } setter }
        ? !Array.Exists(setter.ReturnParameter.GetRequiredCustomModifiers(), modifier => modifier.Name == nameof(IsExternalInit))
        : member is FieldInfo;

    private sealed record Part(object Value, JsonTypeInfo Contract, Place Place);

    private readonly record struct Place(Type Owner, string Property)
    {
        public override string ToString() => $"{Owner.Name}.{Property}";
    }
}
