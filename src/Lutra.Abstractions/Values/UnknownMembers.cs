using System.Buffers;
using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>Carries the members that a type does not know from a stored value into its update, at any depth.</summary>
internal sealed class UnknownMembers
{
    private readonly Dictionary<JsonNode, object> objects = [];
    private readonly Dictionary<object, Origin> origins = new(ReferenceEqualityComparer.Instance);
    private readonly ReadOnlyMemory<byte> stored;
    private readonly JsonTypeInfo root;
    private readonly JsonNode? original;

    // Of the current update: the nodes of both sides that have found their partner, and the elements of lists that have none.
    private readonly HashSet<JsonNode> paired = [];
    private readonly List<(JsonNode Node, string Member, JsonTypeInfo Type)> gone = [];
    private readonly HashSet<JsonTypeInfo?> come = [];

    private UnknownMembers(ReadOnlyMemory<byte> stored, object? value, byte[] written, JsonTypeInfo root)
    {
        (this.stored, this.root) = (stored, root);
        original = Parse(written, value);
        NoteOrigins(JsonElement.Parse(stored.Span, SyntaxOf(root)), original, root);
    }

    /// <summary>Notes the objects of a value that has just been read, before an update changes them.</summary>
    /// <param name="write">Returns that value as its type writes it.</param>
    /// <returns>Null if the type knows all members.</returns>
    public static UnknownMembers? Of(ReadOnlyMemory<byte> stored, object? value, Func<byte[]> write, JsonTypeInfo type) =>
        type.Kind == JsonTypeInfoKind.None || FirstIn(JsonElement.Parse(stored.Span, SyntaxOf(type)), type) is null
            ? null
            : new(stored, value, write(), type);

    /// <exception cref="JsonException">It is unclear which element of a list such a member belongs to.</exception>
    public byte[] KeepIn(byte[] updated, object? value)
    {
        var (options, syntax) = (root.Options, SyntaxOf(root));
        var old = JsonElement.Parse(stored.Span, syntax);
        if (Parse(updated, value) is not { } merged)
            return updated;
        MergeAll(old, merged);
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

    // Records where each object of the value was stored.
    private void NoteOrigins(JsonElement stored, JsonNode? node, JsonTypeInfo? type)
    {
        if (type is null)
            return;
        if (node is JsonArray array && stored.ValueKind == JsonValueKind.Array && stored.GetArrayLength() == array.Count)
        {
            foreach (var (element, child) in stored.EnumerateArray().Zip(array))
                NoteOrigins(element, child, ElementsOf(type));
        }
        else if (node is JsonObject map && stored.ValueKind == JsonValueKind.Object && objects.TryGetValue(map, out var value))
        {
            origins.TryAdd(value, new(stored, map, type));
            foreach (var member in MembersOf(stored, type))
                NoteOrigins(member.Value, map[member.Name], member.Type);
        }
    }

    private Origin? OriginOf(JsonNode node) => objects.TryGetValue(node, out var value) ? origins.GetValueOrDefault(value) : null;

    private void MergeAll(JsonElement old, JsonNode updated)
    {
        paired.Clear();
        gone.Clear();
        come.Clear();
        Merge(old, original, updated, root);

        // An object that has moved takes its members along.
        foreach (var node in objects.Keys.Where(each => each.Root == updated && !paired.Contains(each)))
        {
            if (OriginOf(node) is { } origin)
                Merge(origin.Stored, origin.Node, node, origin.Type);
        }

        // If one element has gone and another has come, also in another list, that may be its changed copy.
        if (gone.Find(each => !paired.Contains(each.Node) && come.Contains(each.Type)) is ({ }, var member, var type))
            throw Unclear(member, type);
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
    private void Merge(JsonElement stored, JsonNode? before, JsonNode? after, JsonTypeInfo? type)
    {
        if (type is null)
            return;
        if (stored.ValueKind == JsonValueKind.Array && (before, after) is (JsonArray olds, JsonArray news))
            MergeElements([.. stored.EnumerateArray()], olds, news, ElementsOf(type));
        if (stored.ValueKind != JsonValueKind.Object || (before, after) is not (JsonObject was, JsonObject now))
            return;

        // Neither an object that has moved here nor one of another derived type continues the old one.
        if ((OriginOf(now)?.Node ?? was) != was
            || (type.PolymorphismOptions?.TypeDiscriminatorPropertyName is { } kind && !JsonNode.DeepEquals(was[kind], now[kind])))
            return;
        paired.UnionWith([was, now]);
        foreach (var member in MembersOf(stored, type))
        {
            if (member.IsKnown)
                Merge(member.Value, was[member.Name], now[member.Name], member.Type);
            else
                now.TryAdd(member.Name, JsonNode.Parse(member.Value.GetRawText()));
        }
    }

    private void MergeElements(JsonElement[] stored, JsonArray before, JsonArray after, JsonTypeInfo? type)
    {
        // An element is recognized as the same object, or else by its whole content.
        HashSet<JsonNode> added = [.. after.OfType<JsonNode>()];
        var same = Match(
            before.OfType<JsonNode>(), added, each => objects.GetValueOrDefault(each, each), ReferenceEqualityComparer.Instance);
        var others = before.OfType<JsonNode>().Where(each => !same.ContainsKey(each)).ToArray();
        var equal = Match(others, added, each => each.ToJsonString(), EqualityComparer<object>.Default);

        // If one has gone and another has come, any of them may be a changed copy, which now resembles its neighbor.
        added.RemoveWhere(each => OriginOf(each) is not null);
        if (added.Count > 0)
            come.Add(type);
        var mayBeChanged = added.Count > 0 && equal.Count < others.Length;
        for (var at = 0; at < stored.Length; at++)
        {
            if (FirstIn(stored[at], type) is not { } name)
                continue;
            if (stored.Length != before.Count || before[at] is not { } old)
                throw Unclear(name, type!);
            if (same.TryGetValue(old, out var partner)
                || (equal.TryGetValue(old, out partner) && (!mayBeChanged || partner == after.ElementAtOrDefault(at))))
                Merge(stored[at], old, partner, type);
            else
                gone.Add((old, name, type!));
        }
    }

    /// <summary>Pairs elements by a key that is equally frequent on both sides, and removes them from the new ones.</summary>
    private static Dictionary<JsonNode, JsonNode> Match(
        IEnumerable<JsonNode> olds, HashSet<JsonNode> news, Func<JsonNode, object> keyOf, IEqualityComparer<object> comparer)
    {
        var candidates = news.ToLookup(keyOf, comparer);
        var pairs = olds.GroupBy(keyOf, comparer).Where(alike => alike.Count() == candidates[alike.Key].Count())
            .SelectMany(alike => alike.Zip(candidates[alike.Key])).ToDictionary();
        news.ExceptWith(pairs.Values);
        return pairs;
    }

    private static JsonException Unclear(string name, JsonTypeInfo type) => new(
        $"An element of a list has the member '{name}', which {type.Type.Name} lacks, and it is unclear whether that element was changed "
        + "or replaced. Give the type that member, or a property with [JsonExtensionData].");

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

    private sealed record Origin(JsonElement Stored, JsonNode Node, JsonTypeInfo Type);

    /// <param name="Type">Null if the value has no members of its own.</param>
    private readonly record struct Member(string Name, JsonElement Value, bool IsKnown, JsonTypeInfo? Type);
}
