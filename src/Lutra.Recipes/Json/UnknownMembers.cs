using System.Buffers;
using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>
/// Carries the members that a type does not know from a stored value into its update: those of the root, and of every instance that the
/// update keeps. Nothing tells a changed copy of an inner object from another object, so an update that replaces one with such members
/// throws.
/// </summary>
internal sealed class UnknownMembers
{
    // The instance from which each node was written, for the original and for its updates.
    private readonly Dictionary<JsonNode, object> objects = [];

    // The node of each instance of the original.
    private readonly Dictionary<object, JsonNode> instances = new(ReferenceEqualityComparer.Instance);

    // By the objects of the original.
    private readonly Dictionary<JsonNode, List<Member>> unknown = [];
    private readonly ReadOnlyMemory<byte> stored;
    private readonly JsonElement old;
    private readonly JsonTypeInfo root;
    private readonly JsonNode? original;

    // A member of a stored element that the list has lost or changed while it was read.
    private string? unplaced;

    private UnknownMembers(ReadOnlyMemory<byte> stored, JsonElement old, object? value, byte[] written, JsonTypeInfo root)
    {
        (this.stored, this.old, this.root) = (stored, old, root);
        original = Parse(written, value);
        foreach (var (node, instance) in objects)
            instances.TryAdd(instance, node);
        NoteUnknown(old, original, root);
    }

    /// <summary>Notes the objects of a value that has just been read, before an update changes them.</summary>
    /// <param name="write">Returns that value as its type writes it.</param>
    /// <returns>Null if the type knows all members.</returns>
    public static UnknownMembers? Of(ReadOnlyMemory<byte> stored, object? value, Func<byte[]> write, JsonTypeInfo type) =>
        type.Kind != JsonTypeInfoKind.None && JsonElement.Parse(stored.Span, SyntaxOf(type)) is var old && FirstIn(old, type) is not null
            ? new(stored, old, value, write(), type)
            : null;

    /// <exception cref="JsonException">The update replaces an inner object that has such members.</exception>
    public byte[] KeepIn(byte[] updated, object? value)
    {
        var (options, syntax) = (root.Options, SyntaxOf(root));
        if (original is null || Parse(updated, value) is not { } merged)
            return updated;
        if (unplaced is not null)
            throw Unclear(unplaced);
        var predecessors = PredecessorsOf(merged);
        var newTypes = predecessors.Where(each => each.Value is null).Select(each => TypeOf(each.Key)).ToHashSet();
        if (unknown.Keys.Except(predecessors.Values).FirstOrDefault(gone => newTypes.Contains(TypeOf(gone!))) is { } replaced)
            throw Unclear(unknown[replaced][0].Name);
        foreach (var (now, was) in predecessors)
        {
            foreach (var member in was is null ? [] : unknown.GetValueOrDefault(was, []))
                now.TryAdd(member.Name, NodeOf(member.Value));
        }

        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = options.Encoder, Indented = options.WriteIndented }))
            merged.WriteTo(writer);
        return JsonElement.DeepEquals(old, JsonElement.Parse(bytes.WrittenSpan, syntax)) ? stored.ToArray() : bytes.WrittenSpan.ToArray();
    }

    private static JsonNode? NodeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonObject.Create(value),
        JsonValueKind.Array => JsonArray.Create(value),
        _ => JsonValue.Create(value),
    };

    private static JsonDocumentOptions SyntaxOf(JsonTypeInfo type) =>
        new() { MaxDepth = type.Options.MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>For each object of an update, the object of the original that it is; null if it is new.</summary>
    private Dictionary<JsonObject, JsonNode?> PredecessorsOf(JsonNode updated)
    {
        var oldRoot = objects.GetValueOrDefault(original!);
        Dictionary<JsonObject, JsonNode?> found = [];
        Visit(updated, original);
        return found;

        bool KeepsRoot() => PartsOf(updated).Any(part => ReferenceEquals(objects.GetValueOrDefault(part), oldRoot));

        // The occupant had the same place, below the predecessor of the parent.
        void Visit(JsonNode? now, JsonNode? occupant)
        {
            if (now is JsonArray array)
            {
                var isSameValue = JsonNode.DeepEquals(now, occupant);
                foreach (var (index, element) in array.Index())
                    Visit(element, isSameValue ? occupant![index] : null);
            }
            else if (now is JsonObject map)
            {
                // A structure has no identity but its place and its value. A dictionary only gives places.
                var was = found[map] = objects.GetValueOrDefault(now) switch
                {
                    IEnumerable => occupant,
                    { } instance when instances.TryGetValue(instance, out var same) => same,
                    _ when now == updated && !KeepsRoot() => TypeOf(now) == TypeOf(original!) ? original : null,
                    null or ValueType when JsonNode.DeepEquals(now, occupant) => occupant,
                    _ => null,
                };
                foreach (var (name, member) in map)
                    Visit(member, (was as JsonObject)?[name]);
            }
        }
    }

    private static IEnumerable<JsonNode> PartsOf(JsonNode? node) => node switch
    {
        JsonObject map => map.SelectMany(member => PartsOf(member.Value)).Prepend(node),
        JsonArray array => array.SelectMany(PartsOf),
        _ => [],
    };

    private Type? TypeOf(JsonNode node) => objects.GetValueOrDefault(node)?.GetType();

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
            if (FirstIn(stored, type) is not null)
                NoteUnknownOfElements(stored, array, ElementsOf(type)!);
        }
        else if (node is JsonObject map && stored.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in MembersOf(stored, type))
            {
                if (!member.IsKnown)
                    (CollectionsMarshal.GetValueRefOrAddDefault(unknown, map, out _) ??= []).Add(member);
                else if (member.Type is not null)
                    NoteUnknown(member.Value, map[member.Name], member.Type);
            }
        }
    }

    // A set or a constructor may have changed the order, so a stored element belongs to the first free one with the same known members.
    private void NoteUnknownOfElements(JsonElement stored, JsonArray array, JsonTypeInfo type)
    {
        var free = array.OfType<JsonNode>().GroupBy(node => node.ToJsonString())
            .ToDictionary(same => same.Key, same => new Queue<JsonNode>(same));
        foreach (var element in stored.EnumerateArray().Where(each => each.ValueKind != JsonValueKind.Null))
        {
            var known = JsonSerializer.SerializeToNode(element.Deserialize(type), type)?.ToJsonString() ?? "";
            if (free.TryGetValue(known, out var nodes) && nodes.TryDequeue(out var node))
                NoteUnknown(element, node, type);
            else
                unplaced ??= FirstIn(element, type);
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
        $"The update replaces an inner object whose type lacks its stored member '{name}', and it is unclear whether the new object is a "
        + "changed copy or another one. Change the object in place, or give its type that member or a property with [JsonExtensionData].");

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
