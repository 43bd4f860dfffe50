using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>The JSON contracts of calls without a <see cref="JsonTypeInfo"/>: the defaults, with public fields.</summary>
[RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
internal static class ReflectedJson
{
    private static readonly JsonSerializerOptions ExactCase = new()
    {
        IncludeFields = true,
        TypeInfoResolver = JsonSerializerOptions.Default.TypeInfoResolver?.WithAddedModifier(OmitDelegateFields),
    };

    private static readonly JsonSerializerOptions AnyCase = new(ExactCase)
    {
        PropertyNameCaseInsensitive = true,
        AllowDuplicateProperties = false,
    };

    private static readonly ConcurrentDictionary<Type, JsonTypeInfo> Readers = new();

    public static JsonTypeInfo<T> ForWriting<T>() => (JsonTypeInfo<T>)ContractOf(typeof(T), ExactCase);

    public static JsonTypeInfo<T> ForReading<T>() => (JsonTypeInfo<T>)Readers.GetOrAdd(typeof(T), ReaderOf);

    private static JsonTypeInfo ReaderOf(Type type)
    {
        // The keys of a JsonObject would ignore case too.
        var exact = ContractOf(type, ExactCase);
        if (type.IsAssignableTo(typeof(JsonNode)))
            return exact;
        try
        {
            var anyCase = ContractOf(type, AnyCase);
            LosslessJson.RegisterExact(anyCase, exact);
            return anyCase;
        }
        catch (InvalidOperationException)
        {
            // Two of its names differ only in case.
            return exact;
        }
    }

    // Only read-only options validate and cache their contracts.
    private static JsonTypeInfo ContractOf(Type type, JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return options.GetTypeInfo(type);
    }

    // JSON cannot write a delegate.
    private static void OmitDelegateFields(JsonTypeInfo type)
    {
        foreach (var member in type.Properties.ToArray())
        {
            if (member.AttributeProvider is FieldInfo && member.PropertyType.IsAssignableTo(typeof(Delegate)))
                type.Properties.Remove(member);
        }
    }
}
