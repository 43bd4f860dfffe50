using System.Buffers;
using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>Carries the members that a type does not know from a stored value into its update, at any depth.</summary>
internal sealed class UnknownMembers
{
    private readonly Dictionary<JsonNode, object> objects = [];

    // By the objects of the original.
    private readonly Dictionary<JsonNode, Member[]> unknown = [];
    private readonly ReadOnlyMemory<byte> stored;
    private readonly JsonTypeInfo root;
    private readonly JsonNode? original;

    // A member of an element whose list has come back with another length, as a set can.
    private string? unplaced;

    private UnknownMembers(ReadOnlyMemory<byte> stored, object? value, byte[] written, JsonTypeInfo root)
    {
        (this.stored, this.root) = (stored, root);
        original = Parse(written, value);
        NoteUnknown(JsonElement.Parse(stored.Span, SyntaxOf(root)), original, root);
    }

    /// <summary>Notes the objects of a value that has just been read, before an update changes them.</summary>
    /// <param name="write">Returns that value as its type writes it.</param>
    /// <returns>Null if the type knows all members.</returns>
    public static UnknownMembers? Of(ReadOnlyMemory<byte> stored, object? value, Func<byte[]> write, JsonTypeInfo type) =>
        type.Kind == JsonTypeInfoKind.None || FirstIn(JsonElement.Parse(stored.Span, SyntaxOf(type)), type) is null
            ? null
            : new(stored, value, write(), type);

    /// <exception cref="JsonException">It is unclear which object such a member belongs to.</exception>
    public byte[] KeepIn(byte[] updated, object? value)
    {
        var (options, syntax) = (root.Options, SyntaxOf(root));
        var old = JsonElement.Parse(stored.Span, syntax);
        if (original is null || Parse(updated, value) is not { } merged)
            return updated;
        if (unplaced is not null)
            throw Unclear(unplaced);
        var pairing = new ObjectPairing(original, merged, objects);
        if (Array.Find(pairing.Unclear, unknown.ContainsKey) is { } unclear)
            throw Unclear(unknown[unclear][0].Name);
        foreach (var (now, was) in pairing.Predecessors)
        {
            foreach (var member in unknown.GetValueOrDefault(was, []))
                now.AsObject().TryAdd(member.Name, JsonNode.Parse(member.Value.GetRawText()));
        }

        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = options.Encoder, Indented = options.WriteIndented }))
            merged.WriteTo(writer);
        return JsonElement.DeepEquals(old, JsonElement.Parse(bytes.WrittenSpan, syntax)) ? stored.ToArray() : bytes.WrittenSpan.ToArray();
    }

    private static JsonDocumentOptions SyntaxOf(JsonTypeInfo type) =>
        new() { MaxDepth = type.Options.MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    private JsonNode? Parse(byte[] written, object? value)
    {
        var node = JsonNode.Parse(written, documentOptions: SyntaxOf(root));
        NoteObjects(node, value, root);
        return node;
    }

    // Records the object from which each node was written.
    private void NoteObjects(JsonNode? node, object? value, JsonTypeInfo? declared)
    {
        if (node is null || value is null || declared is null)
            return;
        objects[node] = value;
        var type = (declared.PolymorphismOptions is null ? null : JsonMembers.CompositeOf(value.GetType(), declared.Options)) ?? declared;
        var elements = (node, value) switch
        {
            (JsonArray array, IEnumerable all) => array.Zip(all.Cast<object?>()),
            (JsonObject map, IDictionary all) => map.Select(entry => entry.Value).Zip(all.Values.Cast<object?>()),
            _ => [],
        };
        foreach (var (child, element) in elements)
            NoteObjects(child, element, ElementsOf(type));
        foreach (var property in type.Properties)
        {
            if (PartOf(property, type) is { } part && (node as JsonObject)?[property.Name] is { } child)
                NoteObjects(child, property.Get!(value), part);
        }
    }

    private void NoteUnknown(JsonElement stored, JsonNode? node, JsonTypeInfo? type)
    {
        if (type is null)
            return;
        if (node is JsonArray array && stored.ValueKind == JsonValueKind.Array)
        {
            if (stored.GetArrayLength() != array.Count)
                unplaced ??= FirstIn(stored, type);
            foreach (var (element, child) in stored.EnumerateArray().Zip(array))
                NoteUnknown(element, child, ElementsOf(type));
        }
        else if (node is JsonObject map && stored.ValueKind == JsonValueKind.Object)
        {
            var members = MembersOf(stored, type).ToLookup(member => member.IsKnown);
            if (members.Contains(false))
                unknown[map] = [.. members[false]];
            foreach (var member in members[true])
                NoteUnknown(member.Value, map[member.Name], member.Type);
        }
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

    private static JsonException Unclear(string name) => new(
        $"A stored object has the member '{name}', which its type lacks, and it is unclear whether the update has changed that object or "
        + "replaced it. Give the type that member, or a property with [JsonExtensionData].");

    private static JsonTypeInfo? PartOf(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property.CustomConverter is null && JsonMembers.IsRestored(property, owner)
            ? JsonMembers.CompositeOf(property.PropertyType, owner.Options)
            : null;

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
                yield return new(known.Name, member.Value, IsKnown: true, PartOf(known, type));
            else if (name != kind && name is not ("$id" or "$ref" or "$values") && !type.Properties.Any(each => each.IsExtensionData))
                yield return new(name, member.Value, IsKnown: false, null);
        }
    }

    /// <param name="Type">Null if the value has no members of its own.</param>
    private readonly record struct Member(string Name, JsonElement Value, bool IsKnown, JsonTypeInfo? Type);
}
