using System.Runtime.CompilerServices;
using Lutra.Abstractions.Keys;

namespace Lutra.Recipes.Stores;

/// <summary>The prefix that an application has chosen for the locks, elections and host services of a client. Thread-safe.</summary>
internal static class ApplicationPrefix
{
    private static readonly ConditionalWeakTable<ILutraClient, string> Chosen = [];

    /// <returns>Null if none was chosen.</returns>
    public static string? Of(ILutraClient client) => Chosen.TryGetValue(client, out var prefix) ? prefix : null;

    public static void Choose(ILutraClient client, string prefix) => Chosen.AddOrUpdate(client, KeyFolder.Of(prefix));

    /// <summary>Puts a name below the client's prefix, unless it is there already.</summary>
    public static string Qualify(ILutraClient client, string name) =>
        Of(client) is { } prefix && !name.StartsWith(prefix, StringComparison.Ordinal) ? prefix + name : name;
}
