using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>
/// The JSON contracts of calls without a <see cref="JsonTypeInfo"/>. Whatever the options are, they include public fields and read names in
/// any case, so that choosing options loses nothing that was stored with the defaults. Thread-safe.
/// </summary>
internal sealed class JsonContracts
{
    private static readonly ConditionalWeakTable<ILutraClient, JsonContracts> Chosen = [];

    private readonly JsonSerializerOptions exactCase;
    private readonly JsonSerializerOptions anyCase;
    private readonly ConcurrentDictionary<Type, JsonTypeInfo> readers = new();

    public JsonContracts(JsonSerializerOptions options)
    {
        exactCase = new(options)
        {
            IncludeFields = true,
            PropertyNameCaseInsensitive = false,
            TypeInfoResolver = (options.TypeInfoResolver ?? Reflection())?.WithAddedModifier(OmitDelegateFields),
        };
        anyCase = new(exactCase) { PropertyNameCaseInsensitive = true, AllowDuplicateProperties = false };
    }

    public static JsonContracts Default { get; } = new(new JsonSerializerOptions());

    public static JsonContracts Of(ILutraClient client) => Chosen.TryGetValue(client, out var chosen) ? chosen : Default;

    public void ChooseFor(ILutraClient client) => Chosen.AddOrUpdate(client, this);

    public JsonTypeInfo<T> ForWriting<T>() => (JsonTypeInfo<T>)ContractOf(typeof(T), exactCase);

    public JsonTypeInfo<T> ForReading<T>() =>
        (JsonTypeInfo<T>)readers.GetOrAdd(typeof(T), static (type, self) => self.ReaderOf(type), this);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimmed programs disable reflection by default.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The same.")]
    private static IJsonTypeInfoResolver? Reflection() =>
        JsonSerializer.IsReflectionEnabledByDefault ? JsonSerializerOptions.Default.TypeInfoResolver : null;

    private JsonTypeInfo ReaderOf(Type type)
    {
        // The keys of a JsonObject would ignore case too.
        var exact = ContractOf(type, exactCase);
        if (type.IsAssignableTo(typeof(JsonNode)))
            return exact;
        try
        {
            var lenient = ContractOf(type, anyCase);
            LosslessJson.RegisterExact(lenient, exact);
            return lenient;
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
        if (options.TypeInfoResolver is null)
        {
            throw new InvalidOperationException(
                $"{type} needs JSON metadata, because reflection is disabled. Pass a context's options to AddLutraJson or UseJson.");
        }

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
