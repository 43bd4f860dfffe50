using System.Collections;
using System.Text.Json.Nodes;

namespace Lutra.Recipes.Json;

/// <summary>
/// Finds out which object of a value each object of its update continues: the same instance, else the one under the same property or key,
/// else one with the same content. It also finds the objects for which another answer is just as likely.
/// </summary>
internal sealed class ObjectPairing
{
    private readonly Dictionary<JsonNode, object> objects;
    private readonly Dictionary<JsonNode, JsonNode> predecessors = [];
    private readonly HashSet<JsonNode> changed = [];

    // A name or an index. A node would search its parent for it.
    private readonly Dictionary<JsonNode, object?> places = [];

    // These have nodes of both sides.
    private readonly HashSet<JsonNode> paired = [];
    private readonly HashSet<JsonNode> identical = [];

    /// <param name="objects">The object from which each node was written.</param>
    public ObjectPairing(JsonNode original, JsonNode updated, Dictionary<JsonNode, object> objects)
    {
        this.objects = objects;
        JsonNode[] olds = [.. PartsOf(original)], news = [.. PartsOf(updated)];
        PairInstances(olds, news);
        if (!paired.Contains(original) && !paired.Contains(updated) && TypeOf(original) == TypeOf(updated))
            Pair(original, updated);
        foreach (var now in news)
            PairByPlace(now);
        PairByContent(olds, news);
        Unclear = [.. Doubts([.. olds.OfType<JsonObject>()], [.. news.OfType<JsonObject>()])];
    }

    /// <summary>By the objects of the update. One that is new has none.</summary>
    public IReadOnlyDictionary<JsonNode, JsonNode> Predecessors => predecessors;

    /// <summary>The objects of the original that may have become something else than <see cref="Predecessors"/> says.</summary>
    public JsonNode[] Unclear { get; }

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

    private (Type?, string) ContentOf(JsonNode node) => (TypeOf(node), node.ToJsonString());

    // Unrelated objects share default values too.
    private IEnumerable<(Type?, string, string)> MembersOf(JsonNode node) =>
        from member in node.AsObject()
        let value = member.Value?.ToJsonString()
        where value is not (null or "false" or "0" or "\"\"" or "[]" or "{}")
        select (TypeOf(node), member.Key, value);

    private JsonNode? FormerOccupantOf(JsonNode now) =>
        (now.Parent is { } parent ? predecessors.GetValueOrDefault(parent) : null, places[now]) switch
        {
            (JsonObject map, string name) => map[name],
            (JsonArray array, int index) => array.ElementAtOrDefault(index),
            _ => null,
        };

    private void Pair(JsonNode was, JsonNode now)
    {
        predecessors[now] = was;
        paired.UnionWith([was, now]);
        if (!JsonNode.DeepEquals(was, now))
            changed.Add(now);
    }

    private void PairInstances(JsonNode[] olds, JsonNode[] news)
    {
        var instances = olds.ToLookup(each => objects.GetValueOrDefault(each, each), ReferenceEqualityComparer.Instance);
        foreach (var now in news)
        {
            if (instances[objects.GetValueOrDefault(now, now)].Take(2).ToArray() is not [var was])
                continue;
            Pair(was, now);
            identical.UnionWith([was, now]);
        }
    }

    // A position in a list counts only if the whole list is unchanged.
    private void PairByPlace(JsonNode now)
    {
        if (!paired.Contains(now) && FormerOccupantOf(now) is { } was && !identical.Contains(was) && was.GetType() == now.GetType()
            && TypeOf(was) == TypeOf(now) && (now.Parent is JsonObject || !changed.Contains(now.Parent!)))
            Pair(was, now);
    }

    // Twins are paired in their order, if there are equally many on both sides.
    private void PairByContent(JsonNode[] olds, JsonNode[] news)
    {
        var candidates = olds.Except(paired).ToLookup(ContentOf);
        var alike = news.Except(paired).GroupBy(ContentOf).Where(twins => twins.Count() == candidates[twins.Key].Count())
            .SelectMany(twins => twins.Zip(candidates[twins.Key])).ToDictionary();
        foreach (var now in news)
        {
            PairByPlace(now);
            if (!paired.Contains(now) && alike.TryGetValue(now, out var was) && !paired.Contains(was))
                Pair(was, now);
        }
    }

    private IEnumerable<JsonNode> Doubts(JsonNode[] olds, JsonNode[] news)
    {
        JsonNode[] gone = [.. olds.Except(paired)], come = [.. news.Except(paired)];
        var copies = news.Where(each => paired.Contains(each) && !identical.Contains(each) && each.Parent is not null).ToArray();

        // If one element has gone and another has come, any of them may be a changed copy, which now resembles its neighbor.
        var shuffled = ElementTypes(gone).Intersect(ElementTypes(come)).ToHashSet();
        var moved = copies.Where(now => FormerOccupantOf(now) != predecessors[now]).Select(now => predecessors[now]);
        var elements = gone.Concat(moved).Where(was => was.Parent is JsonArray && shuffled.Contains(TypeOf(was)));

        // A changed object may be the copy of one that has gone, and a new one the copy of its predecessor, if they resemble as much.
        var (ofGone, ofCome) = (gone.SelectMany(MembersOf).ToHashSet(), come.SelectMany(MembersOf).ToHashSet());
        var edited = copies.Where(changed.Contains).Select(now => (Was: predecessors[now], Now: now)).ToArray();
        var mistaken = edited.Where(pair => Math.Max(1, MembersOf(pair.Was).Intersect(MembersOf(pair.Now)).Count())
            <= Math.Max(MembersOf(pair.Now).Count(ofGone.Contains), MembersOf(pair.Was).Count(ofCome.Contains))).ToArray();
        ofCome.UnionWith(mistaken.SelectMany(pair => MembersOf(pair.Now)));

        // Structures have no identity that would show a swap.
        var structures = edited.Where(pair => TypeOf(pair.Now) is { IsValueType: true }).ToArray();
        var swapped = structures.Select(pair => pair.Was).IntersectBy(structures.Select(pair => ContentOf(pair.Now)), ContentOf);
        return [.. elements, .. mistaken.Select(pair => pair.Was), .. gone.Where(was => MembersOf(was).Any(ofCome.Contains)), .. swapped];
    }

    private IEnumerable<Type?> ElementTypes(JsonNode[] nodes) => nodes.Where(node => node.Parent is JsonArray).Select(TypeOf);
}
