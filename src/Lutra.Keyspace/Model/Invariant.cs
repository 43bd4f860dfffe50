using System.Diagnostics.CodeAnalysis;

namespace Lutra.Keyspace.Model;

/// <summary>Stops the node if a rule is broken, in release builds too.</summary>
internal static class Invariant
{
    public static void Holds([DoesNotReturnIf(false)] bool condition, string rule)
    {
        if (!condition)
            throw new InvalidOperationException($"Keyspace invariant violated (this is a bug): {rule}");
    }
}
