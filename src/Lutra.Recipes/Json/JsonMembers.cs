using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>Which data of a type JSON restores, for values, caches and state machines alike.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Members whose metadata was trimmed are merely not checked.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Members whose metadata was trimmed are merely not checked.")]
internal static class JsonMembers
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The contract of an object or a collection; null for a type that a converter writes as a whole.</summary>
    public static JsonTypeInfo? CompositeOf(Type? type, JsonSerializerOptions options) =>
        type is not null && options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract)
            && contract.Kind != JsonTypeInfoKind.None ? contract : null;

    /// <summary>Why a type is refused, or null. The checks must know the type of a stored object without reading it.</summary>
    public static string? RefusalOf(JsonTypeInfo contract)
    {
        if (contract is { Kind: JsonTypeInfoKind.Union } or { TypeClassifier: not null })
        {
            return $"{contract.Type.Name} is a union or has a type classifier, so its JSON does not name the case. "
                + "Use a base type with a [JsonDerivedType] and a discriminator for each case, or give it a [JsonConverter].";
        }
        return null;
    }

    /// <summary>Whether JSON both writes and reads a property, unlike one that is computed.</summary>
    public static bool IsRestored(JsonPropertyInfo property, JsonTypeInfo contract) => property.Get is not null
        && (property.Set is not null || property.AssociatedParameter is not null || contract.Type.IsAbstract
            || (property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling
                ?? contract.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate);

    /// <summary>The fields that no restored property is named after. Those of .NET's own collections hold only the elements.</summary>
    public static IEnumerable<FieldInfo> UnrestoredFields(JsonTypeInfo contract) =>
        from field in FieldsOf(contract.Type)
        where contract.Kind == JsonTypeInfoKind.Object || (contract.Kind != JsonTypeInfoKind.None && !IsOfRuntime(field))
        where !IsIgnored(field) && !contract.Properties.Any(property => IsRestored(property, contract) && IsSame(field, property))
        select field;

    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Declared).Concat(FieldsOf(type.BaseType));

    /// <summary>Whether a property is an automatic one with only a getter, whose field a native program cannot see.</summary>
    public static bool HasTrimmedField(JsonPropertyInfo property, JsonTypeInfo contract) =>
        property is { AssociatedParameter: null, AttributeProvider: PropertyInfo { SetMethod: null, GetMethod: { } getter } }
        && getter.IsDefined(typeof(CompilerGeneratedAttribute)) && !FieldsOf(contract.Type).Any(field => IsSame(field, property));

    /// <summary>Whether a field is certain to hold just a member's value: it is that member, or the compiler has made it for it.</summary>
    public static bool IsAutomatic(FieldInfo field, JsonPropertyInfo property) => property.AttributeProvider switch
    {
        FieldInfo member => field.Name == member.Name,
        PropertyInfo member => field.Name == $"<{member.Name}>i__Field" || (field.Name == $"<{member.Name}>k__BackingField"
            && Array.TrueForAll(member.GetAccessors(nonPublic: true), each => each.IsDefined(typeof(CompilerGeneratedAttribute)))),
        _ => false,
    };

    public static bool IsOfRuntime(FieldInfo field) => field.DeclaringType!.Namespace?.Split('.')[0] == nameof(System);

    public static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;

    public static bool IsSame(FieldInfo field, JsonPropertyInfo property) =>
        IsSame(field, (property.AttributeProvider as MemberInfo)?.Name ?? property.Name);

    /// <summary>The field of the property Seats may be its automatic one, seats, _seats or m_seats.</summary>
    public static string NameOf(string field) => field switch
    {
        ['<', ..] => field[1..field.IndexOf('>', StringComparison.Ordinal)],
        ['m', '_', ..] => field[2..],
        _ => field.TrimStart('_'),
    };

    /// <summary>Makes a contract refuse an object of a derived type, which it would write as one of its own.</summary>
    public static void RefuseDerived(JsonTypeInfo contract)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false })
            return;
        contract.OnSerializing += value =>
        {
            if (value.GetType() == contract.Type)
                return;
            var name = value.GetType().Name;
            var lost = FieldsOf(value.GetType()).Where(field => !field.DeclaringType!.IsAssignableFrom(contract.Type))
                .Select(field => $", without {NameOf(field.Name)}");
            throw new JsonException(
                $"It would turn a {name} into a {contract.Type.Name}{string.Concat(lost)}. "
                + $"Mark that type [JsonDerivedType(typeof({name}), \"{name}\")].");
        };
    }

    private static bool IsIgnored(FieldInfo field) =>
        field.FieldType.IsAssignableTo(typeof(Delegate))
        || field.DeclaringType!.GetProperties(Declared).Where(property => IsSame(field, property.Name)).Append<MemberInfo>(field)
            .Any(IsIgnored);

    private static bool IsSame(FieldInfo field, string member) =>
        NameOf(field.Name).Equals(NameOf(member), StringComparison.OrdinalIgnoreCase);
}
