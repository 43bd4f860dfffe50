using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>A field that may take what JSON has read for a property without a public setter.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Members whose metadata was trimmed stay as JSON reads them.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Dynamic code is used only where it is supported.")]
internal sealed class RestoredField
{
    private readonly ConditionalWeakTable<object, StrongBox<object?>> proposals = [];
    private readonly JsonPropertyInfo property;
    private readonly GetOnlyCollections.Filler? fill;

    public RestoredField(FieldInfo field, JsonPropertyInfo property)
    {
        (Field, this.property) = (field, property);
        if (RuntimeFeature.IsDynamicCodeSupported)
            fill = GetOnlyCollections.FillerOf(field, property);
    }

    public FieldInfo Field { get; }

    public bool IsCollection => fill is not null;

    public bool Fits => IsCollection || Field.FieldType == property.PropertyType;

    /// <summary>Whether a property returns all of a field unchanged, perhaps in a wrapper or as a copy.</summary>
    public static bool IsShown(FieldInfo field, JsonPropertyInfo property, object owner) =>
        Holds(() => JsonLossCheck.AreAlike(field.GetValue(owner), property.Get!(owner)));

    /// <returns>What the field had before.</returns>
    /// <exception cref="JsonException">The field cannot hold the value.</exception>
    public object? Put(object owner, object? read)
    {
        var before = Field.GetValue(owner);
        if (IsCollection && (read is null ? before : fill!(before, read)) is { } earlier)
            return earlier;
        if (read is not null && !Field.FieldType.IsInstanceOfType(read))
            throw new JsonException($"{Field.DeclaringType!.Name}.{property.Name} would be lost. Give it the type of its field.");
        Field.SetValue(owner, read);
        return before;
    }

    public void Propose(object owner, object? read) => proposals.AddOrUpdate(owner, new(read));

    /// <summary>Puts the proposed value, unless the property returns it already, or computes something from the field.</summary>
    public void PutIfShown(object owner)
    {
        if (!proposals.TryGetValue(owner, out var read) || !proposals.Remove(owner)
            || Holds(() => JsonOf(property.Get!(owner)) == JsonOf(read.Value)))
            return;
        var before = Put(owner, read.Value);
        if (IsShown(Field, property, owner))
            return;
        if (before is null)
            Field.SetValue(owner, null);
        else
            Put(owner, before);
    }

    // A getter may throw while its field is not set.
    private static bool Holds(Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }

    private string JsonOf(object? value) => JsonSerializer.Serialize(value, property.Options.GetTypeInfo(property.PropertyType));
}
