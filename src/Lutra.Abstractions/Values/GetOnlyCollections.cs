using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Abstractions.Values;

/// <summary>
/// Reads a collection that has no setter by replacing its elements. By default JSON skips it, and <c>Populate</c> would double its initial
/// elements and refuse constructors with parameters.
/// </summary>
[RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
internal static class GetOnlyCollections
{
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static void AddSetters(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (property is not { Get: { } get, Set: null, IsExtensionData: false, AttributeProvider: MemberInfo member }
                || (property.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling) == JsonObjectCreationHandling.Populate
                || JsonMembers.IsIgnored(member) || ElementOf(property.PropertyType) is not { } element)
                continue;

            // A computed property may return a part of something else, so the collection must be in a field that is not another property's.
            var fields = Array.FindAll(member.DeclaringType!.GetFields(Fields), field =>
                ElementOf(field.FieldType) == element && IsMutable(field.FieldType, element)
                && field.FieldType.IsAssignableTo(property.PropertyType)
                && (field.Name == $"<{member.Name}>k__BackingField" || !field.Name.EndsWith("k__BackingField", StringComparison.Ordinal)));
            if (fields.Length == 0)
                continue;
            var fill = typeof(GetOnlyCollections).GetMethod(nameof(Fill))!.MakeGenericMethod(element)
                .CreateDelegate<Action<object, object>>();
            property.Set = (owner, read) =>
            {
                if (read is not null && get(owner) is { } target && Array.Exists(fields, field => field.GetValue(owner) == target))
                    fill(target, read);
            };
        }
    }

    public static void Fill<T>(object target, object read)
    {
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
        }
        else if (target is T[] array && array.Length == elements.Count)
        {
            elements.CopyTo(array);
        }
    }

    private static bool IsMutable(Type type, Type element) => type.IsInterface || type.IsArray
        ? type.IsAssignableTo(typeof(ICollection<>).MakeGenericType(element))
        : type.GetMethod("Clear", Type.EmptyTypes)?.ReturnType == typeof(void);

    private static Type? ElementOf(Type type) => type == typeof(string) ? null : type.GetInterfaces().Prepend(type)
        .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IEnumerable<>))?.GenericTypeArguments[0];
}
