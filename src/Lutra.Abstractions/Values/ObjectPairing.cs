using System.Collections;
using System.Text.Json.Nodes;

namespace Lutra.Abstractions.Values;

/// <summary>
/// Finds out what an update has made of each object of a value. An object is recognized as the same instance, else by its whole content,
/// else by the property or key under which it stands.
/// </summary>
internal sealed class ObjectPairing
{
    private readonly Dictionary<JsonNode, object> objects;

    // These have nodes of both sides. A place is a name or an index; a node would search its parent for it.
    private readonly Dictionary<JsonNode, object?> places = [];
    private readonly Dictionary<JsonNode, JsonNode> partners = [];
    private readonly HashSet<JsonNode> identical = [];
    private readonly HashSet<JsonNode> changed = [];

    // The types of which one object has gone, and another has come or changed, which may therefore be its changed copy.
    private readonly HashSet<Type?> doubtful;

    /// <param name="objects">The object from which each node was written.</param>
    public ObjectPairing(JsonNode original, JsonNode updated, Dictionary<JsonNode, object> objects)
    {
        this.objects = objects;
        JsonNode[] olds = [.. PartsOf(original)], news = [.. PartsOf(updated)];
        foreach (var (was, now) in Match(olds, news, each => objects.GetValueOrDefault(each, each), ReferenceEqualityComparer.Instance))
        {
            Pair(was, now);
            identical.UnionWith([was, now]);
        }

        if (!partners.ContainsKey(original) && !partners.ContainsKey(updated) && TypeOf(original) == TypeOf(updated))
            Pair(original, updated);
        foreach (var now in news)
            PairByPlace(now);

        var alike = Match(olds.Where(IsOpen), news.Where(IsOpen), each => (TypeOf(each), each.ToJsonString()), comparer: null);
        foreach (var (was, now) in alike)
            PairEqual(was, now);

        doubtful = [.. olds.Where(each => !partners.ContainsKey(each)).Select(TypeOf).Intersect(news.Where(IsOpen).Select(TypeOf))];
    }

    /// <summary>Null if the update has removed the object.</summary>
    public JsonNode? SuccessorOf(JsonNode old) => partners.GetValueOrDefault(old);

    /// <summary>Whether the object may have become another one than its successor.</summary>
    public bool IsUnclear(JsonNode old) => doubtful.Contains(TypeOf(old)) && !identical.Contains(old)
        && (IsOpen(old) || (old.Parent is not null && FormerOccupantOf(partners[old]) != old));

    /// <summary>Pairs nodes by a key that is equally frequent on both sides.</summary>
    private static List<(JsonNode Was, JsonNode Now)> Match(
        IEnumerable<JsonNode> olds, IEnumerable<JsonNode> news, Func<JsonNode, object> keyOf, IEqualityComparer<object>? comparer)
    {
        var candidates = news.ToLookup(keyOf, comparer);
        return
        [
            .. olds.GroupBy(keyOf, comparer).Where(alike => alike.Count() == candidates[alike.Key].Count())
                .SelectMany(alike => alike.Zip(candidates[alike.Key])),
        ];
    }

    /// <summary>All objects and lists, each before its own parts.</summary>
    private IEnumerable<JsonNode> PartsOf(JsonNode? node, object? place = null)
    {
        if (node is not (JsonObject or JsonArray))
            return [];
        places[node] = place;
        var parts = node is JsonObject map
            ? map.SelectMany(member => PartsOf(member.Value, member.Key))
            : node.AsArray().SelectMany((element, index) => PartsOf(element, index));
        return parts.Prepend(node);
    }

    // A collection may come back as one of another type.
    private Type? TypeOf(JsonNode node) => objects.GetValueOrDefault(node) is { } value and not IEnumerable ? value.GetType() : null;

    private bool IsOpen(JsonNode node) => !partners.ContainsKey(node) || changed.Contains(node);

    private JsonNode? FormerOccupantOf(JsonNode now) =>
        (now.Parent is { } parent ? partners.GetValueOrDefault(parent) : null, places[now]) switch
        {
            (JsonObject map, string name) => map[name],
            (JsonArray array, int index) => array.ElementAtOrDefault(index),
            _ => null,
        };

    // A position in a list says little, unless the whole list is unchanged.
    private void PairByPlace(JsonNode now)
    {
        if (partners.ContainsKey(now) || now.Parent is not JsonObject || FormerOccupantOf(now) is not { } was
            || was.GetType() != now.GetType() || partners.ContainsKey(was) || TypeOf(was) != TypeOf(now))
            return;
        if (JsonNode.DeepEquals(was, now))
        {
            PairEqual(was, now);
            return;
        }

        Pair(was, now);
        changed.UnionWith([was, now]);
    }

    private void PairEqual(JsonNode was, JsonNode now)
    {
        if (identical.Contains(was) || identical.Contains(now))
            return;
        Pair(was, now);
        var parts = was is JsonObject map ? map.Select(each => (each.Value, now[each.Key])) : was.AsArray().Zip(now.AsArray());
        foreach (var (old, part) in parts)
        {
            if (old is JsonObject or JsonArray)
                PairEqual(old, part!);
        }
    }

    private void Pair(JsonNode was, JsonNode now)
    {
        foreach (var node in (JsonNode[])[was, now])
        {
            changed.Remove(node);
            if (partners.Remove(node, out var former))
                partners.Remove(former);
        }

        (partners[was], partners[now]) = (now, was);
    }
}
