using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lutra.StateMachines;

namespace Lutra.Abstractions.StateMachines.Json;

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

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    /// <summary>Whether the program was compiled with Native AOT, which keeps the metadata only of members that code asks for.</summary>
    /// <remarks>RuntimeFeature cannot tell, because it gives the same answers when such a project runs under the JIT compiler.</remarks>
    public static bool IsNativeAot => !RuntimeFeature.IsDynamicCodeSupported && JitInfo.GetCompiledMethodCount() == 0;

    /// <summary>Describes such data in a type and in those that it contains.</summary>
    /// <exception cref="StateMachineException">One of the types is a stack.</exception>
    public static IEnumerable<string> LossesOf(JsonTypeInfo root) => LossesOf(root.Type, root.Options, []);

    /// <summary>The same for a state. Asking the interface for its type makes Native AOT keep the members of all states.</summary>
    public static IEnumerable<string> LossesOf(IInspectedState state, JsonSerializerOptions options)
    {
        return LossesOf(WithMembers(state.GetType()), options, []);

        static Type WithMembers([DynamicallyAccessedMembers(CheckedMembers)] Type type) => type;
    }

    /// <summary>Makes a contract refuse an object of a derived type, which it would write as one of its own.</summary>
    public static void Guard(JsonTypeInfo contract)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false })
            return;
        contract.OnSerializing += value =>
        {
            if (value.GetType() != contract.Type)
            {
                var name = value.GetType().Name;
                throw new JsonException(
                    $"It would turn a {name} into a {contract.Type.Name}. Mark that type [JsonDerivedType(typeof({name}), \"{name}\")].");
            }
        };
    }

    /// <summary>Describes the collections among the properties of a state that have lost their comparers.</summary>
    public static IEnumerable<string> LostComparers(JsonTypeInfo contract, object saved, object loaded) => contract.Properties
        .Where(property => ComparerOf(property.Get?.Invoke(saved)) is { } comparer && comparer != ComparerOf(property.Get!(loaded)))
        .Select(property => $"{contract.Type.Name}.{property.Name} would lose its comparer, because JSON creates a new collection. "
            + "Mark it [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)], and let it begin empty.");

    /// <summary>The contract of an object or a collection; null for a type that a converter writes as a whole.</summary>
    public static JsonTypeInfo? CompositeOf(Type? type, JsonSerializerOptions options) =>
        type is not null && options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract)
        && contract.Kind != JsonTypeInfoKind.None ? contract : null;

    /// <summary>Whether JSON both writes and reads a property, unlike one that is computed.</summary>
    public static bool IsRestored(JsonPropertyInfo property, JsonTypeInfo contract) => property.Get is not null
        && (property.Set is not null || property.AssociatedParameter is not null || contract.Type.IsAbstract
            || (property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling
                ?? contract.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate);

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
        for (var level = type; contract.Kind == JsonTypeInfoKind.Object && level is not null; level = level.BaseType)
        {
            if (Array.Find(level.GetFields(Declared), field => !IsIgnored(field) && !IsRestored(field, contract)) is { } lost)
            {
                var advice = level.Namespace?.Split('.')[0] == nameof(System)
                    ? "Use another type, such as a record, a List or a SortedSet."
                    : "Make it a public property with a public setter. Only a cache, which a restart may empty, can have [JsonIgnore].";
                yield return $"{type.Name}.{NameOf(lost.Name)} would be lost, because JSON does not restore it. {advice}";
            }
        }

        var parts = contract.Properties.Where(property => property is { Get: not null, CustomConverter: null })
            .Select(property => property.PropertyType)
            .Concat(contract.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? []).Append(contract.ElementType);
        foreach (var loss in parts.OfType<Type>().SelectMany(part => LossesOf(part, options, seen)))
            yield return loss;
    }

    private static bool IsIgnored(FieldInfo field) =>
        field.FieldType.IsAssignableTo(typeof(Delegate))
        || field.DeclaringType!.GetProperties(Declared).Where(property => IsSame(field, property.Name)).Append<MemberInfo>(field)
            .Any(member => member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always });

    private static bool IsRestored(FieldInfo field, JsonTypeInfo contract) => contract.Properties.Any(property =>
        IsRestored(property, contract) && IsSame(field, (property.AttributeProvider as MemberInfo)?.Name ?? property.Name));

    private static bool IsSame(FieldInfo field, string member) =>
        NameOf(field.Name).Equals(NameOf(member), StringComparison.OrdinalIgnoreCase);

    // The field of the property Seats may be <Seats>k__BackingField, seats, _seats or m_seats.
    private static string NameOf(string field) => field switch
    {
        ['<', ..] => field[1..field.IndexOf('>', StringComparison.Ordinal)],
        ['m', '_', ..] => field[2..],
        _ => field.TrimStart('_'),
    };
}
