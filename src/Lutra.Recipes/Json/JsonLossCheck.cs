using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>
/// Makes a contract throw while it writes an object that would not come back. A field's name does not tell whether JSON restores it, so
/// an object with other fields than automatic ones is compared with a copy that has been through JSON.
/// </summary>
internal static class JsonLossCheck
{
    private const int DepthMax = 4;

    /// <param name="reading">The options with which the value will be read.</param>
    public static void Modify(JsonTypeInfo contract, JsonSerializerOptions reading)
    {
        // A contract gets its classifier only when it is complete, as the one for reading is.
        if (JsonMembers.RefusalOf(reading.GetTypeInfo(contract.Type)) is { } refusal)
            throw new JsonException(refusal);
        JsonMembers.RefuseDerived(contract);
        Doubt[] doubts =
        [
            .. JsonMembers.UnrestoredFields(contract).Where(field => !IsLazy(field.FieldType)).Select(field => new Doubt(field, null)),
            .. from property in contract.Properties
               where JsonMembers.IsRestored(property, contract)
               from field in JsonMembers.FieldsOf(contract.Type)
               where JsonMembers.IsSame(field, property) && !JsonMembers.IsAutomatic(field, property) && !JsonMembers.IsOfRuntime(field)
                   && !JsonMembers.IsIgnored(field) && !IsLazy(field.FieldType)
               select new Doubt(field, property),
        ];
        if (doubts.Length > 0 || MayLackConstructor(contract)
            || contract.Properties.Any(each => JsonMembers.HasTrimmedField(each, contract)))
            contract.OnSerializing += value => Compare(value, reading.GetTypeInfo(contract.Type), doubts);
        foreach (var property in contract.Properties.Where(each => MayBeOmitted(each, contract)))
            contract.OnSerializing += OmissionCheck(property, contract.Type, reading);

        // Nothing is lost with a computed property, whatever it returns.
        foreach (var property in contract.Properties.Where(each => !JsonMembers.IsRestored(each, contract) && !each.IsExtensionData))
            property.Get = null;
    }

    private static bool MayBeOmitted(JsonPropertyInfo property, JsonTypeInfo contract) =>
        (property.ShouldSerialize is not null || contract.Options.DefaultIgnoreCondition != JsonIgnoreCondition.Never)
        && JsonMembers.IsRestored(property, contract) && !property.IsExtensionData
        && !(property.AttributeProvider is MemberInfo member && JsonMembers.IsIgnored(member));

    /// <summary>A null or zero that is not written comes back as the property's initial value. One object shows what that is.</summary>
    private static Action<object> OmissionCheck(JsonPropertyInfo property, Type type, JsonSerializerOptions reading)
    {
        var isHarmless = false;
        return owner =>
        {
            if (isHarmless || !IsDefault(property.Get!(owner), property.PropertyType))
                return;
            isHarmless = IsDefault(property.Get(CopyOf(owner, reading.GetTypeInfo(type))), property.PropertyType);
            if (!isHarmless)
            {
                throw new JsonException(
                    $"{type.Name}.{property.Name} would be lost, because JSON omits its default value and it begins with another. "
                    + "Mark it [JsonIgnore(Condition = JsonIgnoreCondition.Never)].");
            }
        };
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A value of the type exists, and no constructor is called.")]
    private static bool IsDefault(object? value, Type type) =>
        value is null || (type.IsValueType && type == value.GetType() && value.Equals(RuntimeHelpers.GetUninitializedObject(type)));

    private static bool IsLazy(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>);

    private static bool MayLackConstructor(JsonTypeInfo contract) => contract is { Kind: JsonTypeInfoKind.Object, CreateObject: null }
        && (contract.ConstructorAttributeProvider as ConstructorInfo)?.GetParameters().Length
        != contract.Properties.Count(property => property.AssociatedParameter is { IsMemberInitializer: false });

    private static void Compare(object value, JsonTypeInfo contract, Doubt[] doubts)
    {
        var copy = CopyOf(value, contract);
        if (Array.Find(doubts, doubt => doubt.IsLost(value, copy))?.Field is { } lost)
        {
            throw new JsonException(
                $"{contract.Type.Name}.{JsonMembers.NameOf(lost.Name)} would be lost, because JSON does not restore it. "
                + "Make it a public property with a setter, or mark it [JsonIgnore] if it need not be stored.");
        }
    }

    private static object CopyOf(object value, JsonTypeInfo contract)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, contract);
        try
        {
            // Writing the copy too fills the fields in which its getters keep their results.
            var copy = JsonSerializer.Deserialize(json, contract);
            JsonSerializer.Serialize(Stream.Null, copy, contract);
            return copy!;
        }
        catch (Exception unreadable) when (unreadable is NotSupportedException or InvalidOperationException)
        {
            throw new JsonException(
                $"JSON cannot create a {contract.Type.Name} from what it writes. It may need a [JsonConstructor]. {unreadable.Message}",
                unreadable);
        }
    }

    public static bool AreAlike(object? left, object? right, int depth = DepthMax)
    {
        if (Equals(left, right) || depth == 0 || left is Delegate)
            return true;
        if (left is IEnumerable some and not string && right is IEnumerable others)
        {
            var (lefts, rights) = (some.Cast<object?>().ToList(), others.Cast<object?>().ToList());
            return lefts.Count == rights.Count && lefts.Zip(rights).All(pair => AreAlike(pair.First, pair.Second, depth - 1));
        }

        return left is not (null or IConvertible or ISpanFormattable) && left.GetType() == right?.GetType()
            && JsonMembers.FieldsOf(left.GetType()).All(field => AreAlike(field.GetValue(left), field.GetValue(right), depth - 1));
    }

    /// <param name="Property">The restored property that has the field's name, if any.</param>
    private sealed record Doubt(FieldInfo Field, JsonPropertyInfo? Property)
    {
        // What a property shows is checked as that property's value, where ignored members are no loss.
        public bool IsLost(object value, object copy) =>
            !(IsShownBy(value) && IsShownBy(copy)) && !AreAlike(Field.GetValue(value), Field.GetValue(copy));

        private bool IsShownBy(object owner) => Property is not null && RestoredField.IsShown(Field, Property, owner);
    }
}
