using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>
/// Makes a contract throw while it writes an object that would not come back. A field that JSON does not restore by name may still be
/// computed, or be set by a property of another name, so the object is compared with a copy that has been through JSON.
/// </summary>
internal static class JsonLossCheck
{
    private const int DepthMax = 4;

    /// <param name="reading">The options with which the value will be read.</param>
    public static void Modify(JsonTypeInfo contract, JsonSerializerOptions reading)
    {
        JsonMembers.RefuseDerived(contract);
        FieldInfo[] doubtful = [.. JsonMembers.UnrestoredFields(contract).Where(field => !IsLazy(field.FieldType))];
        if (doubtful.Length > 0 || contract.Properties.Any(property => JsonMembers.HasTrimmedField(property, contract)))
            contract.OnSerializing += value => Compare(value, reading.GetTypeInfo(contract.Type), doubtful);

        // Nothing is lost with a computed property, whatever it returns.
        foreach (var property in contract.Properties.Where(each => !JsonMembers.IsRestored(each, contract) && !each.IsExtensionData))
            property.Get = null;
    }

    private static bool IsLazy(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>);

    private static void Compare(object value, JsonTypeInfo contract, FieldInfo[] doubtful)
    {
        var copy = CopyOf(value, contract);
        if (Array.Find(doubtful, field => copy is null || !AreAlike(field.GetValue(value), field.GetValue(copy))) is { } lost)
        {
            throw new JsonException(
                $"{contract.Type.Name}.{JsonMembers.NameOf(lost.Name)} would be lost, because JSON does not restore it. "
                + "Make it a public property with a setter, or mark it [JsonIgnore] if it need not be stored.");
        }
    }

    private static object? CopyOf(object value, JsonTypeInfo contract)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, contract);
        try
        {
            // Writing the copy too fills the fields in which its getters keep their results.
            var copy = JsonSerializer.Deserialize(json, contract);
            JsonSerializer.Serialize(Stream.Null, copy, contract);
            return copy;
        }
        catch (Exception unreadable) when (unreadable is NotSupportedException or InvalidOperationException)
        {
            return null;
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
}
