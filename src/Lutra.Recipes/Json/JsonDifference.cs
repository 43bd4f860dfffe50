using System.Text.Json;

namespace Lutra.Recipes.Json;

/// <summary>Compares the JSON of a value with that of the copy which was read from it.</summary>
internal static class JsonDifference
{
    /// <param name="again">The value, written once more after the copy. What differs from the first time changes by itself.</param>
    /// <returns>The path of the first member that differs, without the leading <c>$</c>; null if none does.</returns>
    public static string? PathOf(JsonElement written, JsonElement copy, JsonElement again)
    {
        if (AreEqual(written, copy))
            return null;
        return (written.ValueKind, copy.ValueKind, again.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object, JsonValueKind.Object) => InMembers(written, copy, again),
            (JsonValueKind.Array, JsonValueKind.Array, JsonValueKind.Array) when written.GetArrayLength() == copy.GetArrayLength() =>
                InElements(written, copy, again),
            _ => AreEqual(written, again) ? "" : null,
        };
    }

    private static string? InMembers(JsonElement written, JsonElement copy, JsonElement again)
    {
        var (before, read, after) = (MembersOf(written), MembersOf(copy), MembersOf(again));
        return (from name in before.Keys.Union(read.Keys)
                let path = PathOf(before.GetValueOrDefault(name), read.GetValueOrDefault(name), after.GetValueOrDefault(name))
                where path is not null
                select $".{name}{path}").FirstOrDefault();
    }

    private static string? InElements(JsonElement written, JsonElement copy, JsonElement again)
    {
        // A set may enumerate its elements in another order.
        if (Sorted(written).SequenceEqual(Sorted(copy)))
            return null;
        return (from each in written.EnumerateArray().Zip(copy.EnumerateArray(), again.EnumerateArray()).Index()
                let path = PathOf(each.Item.First, each.Item.Second, each.Item.Third)
                where path is not null
                select $"[{each.Index}]{path}").FirstOrDefault();

        static IEnumerable<string> Sorted(JsonElement array) =>
            array.EnumerateArray().Select(element => element.GetRawText()).Order(StringComparer.Ordinal);
    }

    private static Dictionary<string, JsonElement> MembersOf(JsonElement value) =>
        value.EnumerateObject().DistinctBy(member => member.Name).ToDictionary(member => member.Name, member => member.Value);

    // A missing member is an undefined element.
    private static bool AreEqual(JsonElement left, JsonElement right) =>
        left.ValueKind == right.ValueKind && (left.ValueKind == JsonValueKind.Undefined || JsonElement.DeepEquals(left, right));
}
