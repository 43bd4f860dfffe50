using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Lutra.StateMachines;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// Finds data that JSON drops silently, such as a private field or a property without a setter. All running copies would agree on it, and
/// lose it at their next start.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Members whose metadata was trimmed are merely not checked.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Members whose metadata was trimmed are merely not checked.")]
internal static class StateShape
{
    public const DynamicallyAccessedMemberTypes CheckedMembers =
        DynamicallyAccessedMemberTypes.PublicFields | DynamicallyAccessedMemberTypes.NonPublicFields
        | DynamicallyAccessedMemberTypes.PublicProperties | DynamicallyAccessedMemberTypes.NonPublicProperties;

    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    /// <summary>Describes such data in a type and in those that it contains.</summary>
    /// <exception cref="StateMachineException">One of the types is a stack or a union, or has a classifier.</exception>
    public static IEnumerable<string> LossesOf(JsonTypeInfo root) => LossesOf(root.Type, root.Options, []);

    /// <summary>The same for a state. Asking the interface for its type makes Native AOT keep the members of all states.</summary>
    public static IEnumerable<string> LossesOf(IInspectedState state, JsonSerializerOptions options)
    {
        return LossesOf(WithMembers(state.GetType()), options, []);

        static Type WithMembers([DynamicallyAccessedMembers(CheckedMembers)] Type type) => type;
    }

    /// <summary>Describes the collections among the properties of a state that have lost their comparers.</summary>
    public static IEnumerable<string> LostComparers(JsonTypeInfo contract, object saved, object loaded) => contract.Properties
        .Where(property => ComparerOf(property.Get?.Invoke(saved)) is { } comparer && comparer != ComparerOf(property.Get!(loaded)))
        .Select(property => $"{contract.Type.Name}.{property.Name} would lose its comparer, because JSON creates a new collection. "
            + "Mark it [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)], and let it begin empty.");

    [DynamicDependency("Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("Comparer", typeof(HashSet<>))]
    [DynamicDependency("Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedList<,>))]
    [DynamicDependency("Comparer", typeof(SortedSet<>))]
    public static Type? ComparerOf(object? collection, string property = "Comparer") =>
        collection?.GetType().GetProperty(property) is { } comparer
            ? comparer.GetValue(collection) switch
            {
                // For equality, the ordinal comparer is the default.
                var value when value == StringComparer.Ordinal && comparer.PropertyType == typeof(IEqualityComparer<string>) =>
                    EqualityComparer<string>.Default.GetType(),
                var value => value?.GetType(),
            }
            : null;

    private static IEnumerable<string> LossesOf(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!seen.Add(type) || !options.TryGetTypeInfo(type, out var contract))
            yield break;
        if (contract.Kind == JsonTypeInfoKind.Enumerable && type.IsGenericType && Stacks.Contains(type.GetGenericTypeDefinition()))
            throw new StateMachineException("JSON reverses a stack each time that it is loaded. Use a List instead.");
        if (JsonMembers.RefusalOf(contract) is { } refusal)
            throw new StateMachineException(refusal);
        foreach (var lost in JsonMembers.UnrestoredFields(contract))
        {
            // The other fields of a collection may hold its elements.
            if (contract.Kind != JsonTypeInfoKind.Object && !lost.IsPublic && !lost.Name.StartsWith('<'))
                continue;
            var advice = JsonMembers.IsOfRuntime(lost) ? "Use another type, such as a record, a List or a SortedSet."
                : contract.Kind != JsonTypeInfoKind.Object ? "Use a class that contains the collection, or mark the member [JsonIgnore]."
                : "Make it a public property with a public setter. Only a cache, which a restart may empty, can have [JsonIgnore].";
            yield return $"{type.Name}.{JsonMembers.NameOf(lost.Name)} would be lost, because JSON does not restore it. {advice}";
        }

        var parts = contract.Properties.Where(property => property is { Get: not null, CustomConverter: null })
            .Select(property => property.PropertyType)
            .Concat(contract.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? []).Append(contract.ElementType);
        foreach (var loss in parts.OfType<Type>().SelectMany(part => LossesOf(part, options, seen)))
            yield return loss;
    }
}
