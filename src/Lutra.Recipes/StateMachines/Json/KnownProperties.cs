using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// The properties that this code knows in a type and its parts. It finds the others in a document of other code, whose data JSON would
/// drop. That takes one pass, and no memory that grows with the document.
/// </summary>
internal sealed class KnownProperties
{
    private readonly JsonTypeInfo contract;
    private readonly KnownProperties? elements;
    private readonly Member[] members;
    private readonly (object? Name, KnownProperties? Type)[] derived;
    private readonly bool keepsUnknown;

    public KnownProperties(JsonTypeInfo contract)
        : this(contract, [])
    {
    }

    private KnownProperties(JsonTypeInfo contract, Dictionary<Type, KnownProperties> built)
    {
        (this.contract, built[contract.Type]) = (contract, this);
        elements = Of(contract.ElementType);
        derived = [.. contract.PolymorphismOptions?.DerivedTypes.Select(type => (type.TypeDiscriminator, Of(type.DerivedType))) ?? []];
        keepsUnknown = contract.Kind != JsonTypeInfoKind.Object || contract.Properties.Any(property => property.IsExtensionData);
        members =
        [
            .. contract.Properties.Where(property => property.Get is not null || property.Set is not null).Select(property => new Member(
                property.Name, Encoding.UTF8.GetBytes(property.Name), JsonMembers.IsRestored(property, contract) && !MayBeOmitted(property),
                property.CustomConverter is null ? Of(property.PropertyType) : null)),
        ];

        KnownProperties? Of(Type? type) =>
            JsonMembers.CompositeOf(type, contract.Options) is { } part ? built.GetValueOrDefault(part.Type) ?? new(part, built) : null;
    }

    private string Discriminator => contract.PolymorphismOptions?.TypeDiscriminatorPropertyName ?? "$type";

    /// <param name="document">Must be valid for the type.</param>
    /// <returns>The first renamed property, or else the first removed one that has data.</returns>
    public UnknownProperty? FindUnknown(ReadOnlySpan<byte> document)
    {
        var json = new Utf8JsonReader(document, new JsonReaderOptions { MaxDepth = StateJson.DepthMax });
        UnknownProperty? found = null;
        json.Read();
        Visit(this, ref json, ref found);
        return found;
    }

    private static bool MayBeOmitted(JsonPropertyInfo property) =>
        property.ShouldSerialize is not null || property.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault
            ? property.IsGetNullable || property.PropertyType.IsValueType
            : property.IsGetNullable && property.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingNull;

    private static void Visit(KnownProperties? type, ref Utf8JsonReader json, ref UnknownProperty? found)
    {
        if (type is null || found?.RenamedTo is not null)
        {
            json.Skip();
        }
        else if (json.TokenType == JsonTokenType.StartObject)
        {
            type.DerivedAt(json).VisitObject(ref json, type.Discriminator, ref found);
        }
        else if (json.TokenType == JsonTokenType.StartArray)
        {
            while (json.Read() && json.TokenType != JsonTokenType.EndArray)
                Visit(type.elements, ref json, ref found);
        }
    }

    private static bool HasData(Utf8JsonReader json) => json.TokenType switch
    {
        JsonTokenType.StartObject or JsonTokenType.StartArray =>
            json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray),
        JsonTokenType.Number => json.ValueSpan.ContainsAnyExcept("0."u8),
        JsonTokenType.String => !json.ValueSpan.IsEmpty,
        var other => other == JsonTokenType.True,
    };

    private void VisitObject(ref Utf8JsonReader json, string discriminator, ref UnknownProperty? found)
    {
        Span<bool> isPresent = stackalloc bool[members.Length];
        string? unknown = null;
        for (var at = -1; json.Read() && json.TokenType == JsonTokenType.PropertyName;)
        {
            at = IndexOf(ref json, likely: at + 1);
            var isKnown = at >= 0 || keepsUnknown || json.ValueSpan is [(byte)'$', ..] || json.ValueTextEquals(discriminator);
            var name = isKnown ? null : json.GetString();
            json.Read();
            if (at >= 0)
                isPresent[at] = true;
            else if (name is not null && found is null && HasData(json))
                found = new(contract.Type.Name, name);
            unknown ??= name;

            // A list is an object if it has metadata, and its elements are then in "$values".
            Visit(at >= 0 ? members[at].Type : contract.Kind == JsonTypeInfoKind.Enumerable ? this : elements, ref json, ref found);
        }

        for (var at = 0; unknown is not null && found?.RenamedTo is null && at < members.Length; at++)
        {
            if (members[at].IsExpected && !isPresent[at])
                found = new(contract.Type.Name, unknown, members[at].Name);
        }
    }

    private int IndexOf(ref Utf8JsonReader json, int likely)
    {
        for (var step = 0; step < members.Length; step++)
        {
            var at = (likely + step) % members.Length;
            if (json.ValueTextEquals(members[at].Utf8Name) || (contract.Options.PropertyNameCaseInsensitive
                && members[at].Name.Equals(json.GetString(), StringComparison.OrdinalIgnoreCase)))
                return at;
        }

        return -1;
    }

    // The reader is a copy, so this only looks ahead.
    private KnownProperties DerivedAt(Utf8JsonReader json)
    {
        for (; derived.Length > 0 && json.Read() && json.TokenType == JsonTokenType.PropertyName; json.Skip())
        {
            if (!json.ValueTextEquals(Discriminator) || !json.Read())
                continue;
            var isText = json.TokenType == JsonTokenType.String;
            foreach (var (name, type) in derived)
            {
                if (isText ? name is string text && json.ValueTextEquals(text) : json.GetInt32().Equals(name))
                    return type ?? this;
            }
        }

        return this;
    }

    /// <param name="IsExpected">Whether this code always writes it, and reads it back.</param>
    private sealed record Member(string Name, byte[] Utf8Name, bool IsExpected, KnownProperties? Type);
}

/// <summary>A property of a document that this code's type lacks.</summary>
/// <param name="RenamedTo">A property of that type which the same object lacks in turn; null if the first was only removed.</param>
internal sealed record UnknownProperty(string Type, string Name, string? RenamedTo = null);
