using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>The JSON contracts of calls without a <see cref="JsonTypeInfo"/>: the defaults, except where they lose data silently.</summary>
[RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
internal static class ReflectedJson
{
    private static readonly JsonSerializerOptions ExactCase = new()
    {
        TypeInfoResolver = JsonSerializerOptions.Default.TypeInfoResolver?.WithAddedModifier(AddFields),
    };

    private static readonly JsonSerializerOptions AnyCase = new(ExactCase)
    {
        PropertyNameCaseInsensitive = true,
        AllowDuplicateProperties = false,
    };

    private static readonly JsonSerializerOptions FillingExactCase = new(ExactCase)
    {
        TypeInfoResolver = ExactCase.TypeInfoResolver?.WithAddedModifier(GetOnlyCollections.AddSetters),
    };

    private static readonly JsonSerializerOptions FillingAnyCase = new(AnyCase) { TypeInfoResolver = FillingExactCase.TypeInfoResolver };

    private static readonly ConcurrentDictionary<Type, JsonTypeInfo> Readers = new();

    public static JsonTypeInfo<T> ForWriting<T>() => (JsonTypeInfo<T>)ContractOf(typeof(T), ExactCase);

    public static JsonTypeInfo<T> ForReading<T>() => (JsonTypeInfo<T>)Readers.GetOrAdd(typeof(T), ReaderOf);

    private static JsonTypeInfo ReaderOf(Type type)
    {
        var filling = ReaderOf(type, FillingExactCase, FillingAnyCase);
        JsonFallbacks.RegisterSkipping(filling, new(() => ReaderOf(type, ExactCase, AnyCase)));
        return filling;
    }

    private static JsonTypeInfo ReaderOf(Type type, JsonSerializerOptions exactOptions, JsonSerializerOptions anyCaseOptions)
    {
        // The keys of a JsonObject would ignore case too.
        var exact = ContractOf(type, exactOptions);
        if (type.IsAssignableTo(typeof(JsonNode)))
            return exact;
        try
        {
            var anyCase = ContractOf(type, anyCaseOptions);
            JsonFallbacks.RegisterExact(anyCase, exact);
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

    // A type without properties, such as a tuple, would be written as {}.
    private static void AddFields(JsonTypeInfo type)
    {
        if (type is not { Kind: JsonTypeInfoKind.Object, Properties.Count: 0 })
            return;
        foreach (var field in type.Type.GetFields(BindingFlags.Public | BindingFlags.Instance))
        {
            if (field.FieldType.IsAssignableTo(typeof(Delegate))
                || field.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always })
                continue;
            var name = field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? field.Name;
            var member = type.CreateJsonPropertyInfo(field.FieldType, name);
            (member.Get, member.Set) = (field.GetValue, field.SetValue);
            type.Properties.Add(member);
        }
    }
}
