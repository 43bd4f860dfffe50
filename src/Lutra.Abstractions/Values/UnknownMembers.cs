using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>Carries the members that a type does not know from a stored value into its update, at any depth.</summary>
internal static class UnknownMembers
{
    /// <param name="rewrite">Returns the stored value as this type writes it.</param>
    /// <exception cref="JsonException">It is unclear which element of a list such a member belongs to.</exception>
    public static byte[] Keep(ReadOnlyMemory<byte> stored, byte[] updated, Func<byte[]> rewrite, JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.None)
            return updated;
        var options = type.Options;
        var syntax = new JsonDocumentOptions
        {
            MaxDepth = options.MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip,
        };
        var old = JsonElement.Parse(stored.Span, syntax);
        if (FirstIn(old, type) is null)
            return updated;

        var merged = JsonNode.Parse(updated, documentOptions: syntax);
        Merge(old, JsonNode.Parse(rewrite(), documentOptions: syntax), merged, type);
        if (merged is null)
            return updated;
        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = options.Encoder, Indented = options.WriteIndented }))
            merged.WriteTo(writer);
        return JsonElement.DeepEquals(old, JsonElement.Parse(bytes.WrittenSpan, syntax)) ? stored.ToArray() : bytes.WrittenSpan.ToArray();
    }

    /// <returns>The name of an unknown member, or null.</returns>
    private static string? FirstIn(JsonElement stored, JsonTypeInfo? type) => type is null ? null : stored.ValueKind switch
    {
        JsonValueKind.Array => stored.EnumerateArray().Select(each => FirstIn(each, ElementsOf(type)))
            .FirstOrDefault(name => name is not null),
        JsonValueKind.Object => MembersOf(stored, type).Select(each => each.IsKnown ? FirstIn(each.Value, each.Type) : each.Name)
            .FirstOrDefault(name => name is not null),
        _ => null,
    };

    /// <param name="before">What the update's function got.</param>
    /// <param name="after">What it returned. The members are added here.</param>
    private static void Merge(JsonElement stored, JsonNode? before, JsonNode? after, JsonTypeInfo? type)
    {
        if (type is null)
            return;
        if (stored.ValueKind == JsonValueKind.Array && (before, after) is (JsonArray olds, JsonArray news))
            MergeElements([.. stored.EnumerateArray()], olds, news, ElementsOf(type));
        if (stored.ValueKind != JsonValueKind.Object || (before, after) is not (JsonObject was, JsonObject now))
            return;

        // An object of another derived type is a new one.
        if (type.PolymorphismOptions?.TypeDiscriminatorPropertyName is { } kind && !JsonNode.DeepEquals(was[kind], now[kind]))
            return;
        foreach (var member in MembersOf(stored, type))
        {
            if (member.IsKnown)
                Merge(member.Value, was[member.Name], now[member.Name], member.Type);
            else
                now.TryAdd(member.Name, JsonNode.Parse(member.Value.GetRawText()));
        }
    }

    // An element is recognized by its content, or else by its first member if that is unique, as an id is.
    private static void MergeElements(JsonElement[] stored, JsonArray before, JsonArray after, JsonTypeInfo? type)
    {
        var unmatched = after.OfType<JsonNode>().ToHashSet();
        var byContent = after.OfType<JsonNode>().GroupBy(each => each.ToJsonString())
            .ToDictionary(same => same.Key, same => new Queue<JsonNode>(same));
        var partners = before.Select(old =>
            old is not null && byContent.TryGetValue(old.ToJsonString(), out var same) && same.TryDequeue(out var next) ? next : null)
            .ToArray();
        unmatched.ExceptWith(partners.OfType<JsonNode>());
        var (oldIds, newIds) = (before.ToLookup(IdOf), after.ToLookup(IdOf));
        for (var at = 0; at < partners.Length; at++)
        {
            if (partners[at] is null && IdOf(before[at]) is { } id && oldIds[id].Count() == 1
                && newIds[id].Take(2).ToArray() is [{ } changed] && unmatched.Remove(changed))
                partners[at] = changed;
        }

        for (var at = 0; at < stored.Length; at++)
        {
            if (FirstIn(stored[at], type) is not { } name)
                continue;
            if (stored.Length == before.Count && partners[at] is { } partner)
                Merge(stored[at], before[at], partner, type);
            else if (stored.Length != before.Count || IsUnmatched(at) || IsUnmatched(at + after.Count - before.Count))
                throw Unclear(name, type!);
        }

        bool IsUnmatched(int at) => after.ElementAtOrDefault(at) is { } element && unmatched.Contains(element);
    }

    private static JsonException Unclear(string name, JsonTypeInfo type) => new(
        $"An element of a list has the member '{name}', which {type.Type.Name} lacks, and it is unclear whether that element was changed "
        + "or replaced. Give the type that member, or a property with [JsonExtensionData].");

    private static string? IdOf(JsonNode? element) =>
        (element as JsonObject)?.FirstOrDefault(member => !member.Key.StartsWith('$')).Value?.ToJsonString();

    private static JsonTypeInfo? ElementsOf(JsonTypeInfo type) => JsonMembers.CompositeOf(type.ElementType, type.Options);

    private static IEnumerable<Member> MembersOf(JsonElement stored, JsonTypeInfo declared)
    {
        var (options, kind) = (declared.Options, declared.PolymorphismOptions?.TypeDiscriminatorPropertyName);
        var derived = kind is not null && stored.TryGetProperty(kind, out var named)
            ? declared.PolymorphismOptions!.DerivedTypes.FirstOrDefault(each => $"{each.TypeDiscriminator}" == $"{named}").DerivedType
            : null;
        var type = JsonMembers.CompositeOf(derived, options) ?? declared;
        foreach (var member in stored.EnumerateObject())
        {
            var name = member.Name;
            var known = type.Properties.FirstOrDefault(each => each.Name == name) ?? type.Properties.FirstOrDefault(each =>
                options.PropertyNameCaseInsensitive && each.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (type.Kind == JsonTypeInfoKind.Dictionary)
                yield return new(name, member.Value, IsKnown: true, ElementsOf(type));
            else if (known is { Get: not null } or { Set: not null })
                yield return new(known.Name, member.Value, IsKnown: true, PartOf(known));
            else if (name != kind && name is not ("$id" or "$ref" or "$values") && !type.Properties.Any(each => each.IsExtensionData))
                yield return new(name, member.Value, IsKnown: false, null);
        }

        JsonTypeInfo? PartOf(JsonPropertyInfo property) => property.CustomConverter is null && JsonMembers.IsRestored(property, type)
            ? JsonMembers.CompositeOf(property.PropertyType, options)
            : null;
    }

    /// <param name="Type">Null if the value has no members of its own.</param>
    private readonly record struct Member(string Name, JsonElement Value, bool IsKnown, JsonTypeInfo? Type);
}
