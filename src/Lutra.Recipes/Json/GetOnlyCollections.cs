using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>
/// Reads a collection that has no setter by replacing its elements. By default JSON skips it, and <c>Populate</c> would double its initial
/// elements and refuse constructors with parameters.
/// </summary>
[RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
internal static class GetOnlyCollections
{
    /// <summary>Replaces the elements of a collection, and returns the earlier ones; null if that collection cannot take them.</summary>
    public delegate object? Filler(object? target, object read);

    /// <returns>Null unless the field is a mutable collection of the property's elements.</returns>
    public static Filler? FillerOf(FieldInfo field, JsonPropertyInfo property) =>
        ElementOf(property.PropertyType) is { } element && ElementOf(field.FieldType) == element && IsMutable(field.FieldType, element)
            ? typeof(GetOnlyCollections).GetMethod(nameof(Fill))!.MakeGenericMethod(element).CreateDelegate<Filler>()
            : null;

    public static object? Fill<T>(object? target, object read)
    {
        if (target is null)
            return null;
        List<T> earlier = [.. (IEnumerable<T>)target];
        List<T> elements = [.. (IEnumerable<T>)read];
        if (target is Stack<T> or ConcurrentStack<T>)
            elements.Reverse();

        // A node can have only one parent.
        if (read is JsonNode and ICollection<T> parent)
            parent.Clear();
        (Action Clear, Action<T> Add)? mutable = target switch
        {
            ICollection<T> { IsReadOnly: false } collection => (collection.Clear, collection.Add),
            Queue<T> queue => (queue.Clear, queue.Enqueue),
            ConcurrentQueue<T> queue => (queue.Clear, queue.Enqueue),
            Stack<T> stack => (stack.Clear, stack.Push),
            ConcurrentStack<T> stack => (stack.Clear, stack.Push),
            _ => null,
        };
        if (mutable is var (clear, add))
        {
            clear();
            elements.ForEach(add);
            return earlier;
        }

        if (target is not T[] array || array.Length != elements.Count)
            return null;
        elements.CopyTo(array);
        return earlier;
    }

    private static bool IsMutable(Type type, Type element) => type.IsInterface || type.IsArray
        ? type.IsAssignableTo(typeof(ICollection<>).MakeGenericType(element))
        : type.GetMethod("Clear", Type.EmptyTypes)?.ReturnType == typeof(void);

    private static Type? ElementOf(Type type) => type == typeof(string) ? null : type.GetInterfaces().Prepend(type)
        .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IEnumerable<>))?.GenericTypeArguments[0];
}
