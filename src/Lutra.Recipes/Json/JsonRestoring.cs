using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lutra.Recipes.Json;

/// <summary>Makes a contract read back what it writes: members without a public setter, and stacks in their order.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Members whose metadata was trimmed stay as JSON reads them.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The methods of stacks are kept.")]
internal static class JsonRestoring
{
    public static void Modify(JsonTypeInfo contract)
    {
        if (contract.Kind == JsonTypeInfoKind.Enumerable && contract.Type.IsGenericType)
            KeepOrderOfStack(contract, contract.Type.GetGenericTypeDefinition());
        if (contract.Options.IgnoreReadOnlyProperties)
            return;
        foreach (var property in contract.Properties)
        {
            if (property is { Get: not null, IsExtensionData: false, AttributeProvider: MemberInfo member }
                && !JsonMembers.IsRestored(property, contract) && !JsonMembers.IsIgnored(member))
                property.Set = SetterOf(property, member, contract) ?? RefusalOf(property, contract);
        }
    }

    /// <returns>Null for a computed property.</returns>
    private static Action<object, object?>? SetterOf(JsonPropertyInfo property, MemberInfo member, JsonTypeInfo contract)
    {
        var fields = JsonMembers.FieldsOf(member.DeclaringType).Where(field => !JsonMembers.IsIgnored(field))
            .Select(field => new RestoredField(field, property)).Where(field => field.Fits).ToArray();
        if (Array.Find(fields, each => JsonMembers.IsAutomatic(each.Field, property)) is { } automatic)
            return (owner, read) => automatic.Put(owner, read);
        if (member is PropertyInfo { SetMethod: not null } hidden)
            return hidden.SetValue;
        if (Array.Find(fields, each => JsonMembers.IsSame(each.Field, property) && !JsonMembers.IsOfRuntime(each.Field)) is { } named)
        {
            // The getter may use other members, so it is asked once they have all been read.
            contract.OnDeserialized = named.PutIfShown + contract.OnDeserialized;
            return named.Propose;
        }

        // A computed property may return a part of something else, so the collection must be in a field that is not another property's.
        var collections = Array.FindAll(fields, each => each.IsCollection && each.Field.FieldType.IsAssignableTo(property.PropertyType)
            && !each.Field.Name.EndsWith("k__BackingField", StringComparison.Ordinal));
        return collections.Length == 0 ? null : Refill;

        void Refill(object owner, object? read)
        {
            if (property.Get!(owner) is { } shown)
                Array.Find(collections, each => each.Field.GetValue(owner) == shown)?.Put(owner, read);
        }
    }

    private static Action<object, object?>? RefusalOf(JsonPropertyInfo property, JsonTypeInfo contract)
    {
        return JsonMembers.HasTrimmedField(property, contract) ? Refuse : null;

        void Refuse(object owner, object? read)
        {
            if (!JsonLossCheck.AreAlike(property.Get!(owner), read))
                throw new JsonException($"{contract.Type.Name}.{property.Name} would be lost. In a native program, it needs a setter.");
        }
    }

    // JSON writes a stack from the top, and pushes the elements in that order.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicMethods, typeof(Stack<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicMethods, typeof(ConcurrentStack<>))]
    private static void KeepOrderOfStack(JsonTypeInfo contract, Type generic)
    {
        if (generic == typeof(Stack<>) || generic == typeof(ConcurrentStack<>))
            contract.OnDeserialized = Reverse;
        else if (generic == typeof(ImmutableStack<>) || generic == typeof(IImmutableStack<>))
            contract.OnSerializing = contract.OnDeserialized = Refuse;

        static void Reverse(object stack)
        {
            var (elements, push) = (((IEnumerable)stack).Cast<object?>().ToList(), stack.GetType().GetMethod("Push")!);
            stack.GetType().GetMethod("Clear")!.Invoke(stack, null);
            elements.ForEach(element => push.Invoke(stack, [element]));
        }

        void Refuse(object stack)
        {
            if (((IEnumerable)stack).Cast<object?>().Skip(1).Any())
                throw new JsonException($"JSON reverses an ImmutableStack<{contract.ElementType!.Name}>. Use a Stack or an ImmutableList.");
        }
    }
}
