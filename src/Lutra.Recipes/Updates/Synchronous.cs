using System.Runtime.CompilerServices;

namespace Lutra.Recipes.Updates;

/// <summary>Refuses an async function where its argument is valid only until it returns.</summary>
internal static class Synchronous
{
    public static void Require<TArgument, T>(Func<TArgument, T> function, [CallerArgumentExpression(nameof(function))] string name = "")
    {
        ArgumentNullException.ThrowIfNull(function, name);
        if (Result<T>.IsTask)
            throw new ArgumentException("The function must be synchronous. Await what it needs before the call.", name);
    }

    private static class Result<T>
    {
        public static readonly bool IsTask = typeof(T).IsAssignableTo(typeof(Task)) || typeof(T) == typeof(ValueTask)
            || (typeof(T).IsGenericType && typeof(T).GetGenericTypeDefinition() == typeof(ValueTask<>));
    }
}
