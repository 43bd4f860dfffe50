using System.Diagnostics;

namespace Lutra.Storage.Checks;

/// <summary>
/// Checks the rules that comments state, in debug builds and in the simulator. A released node checks none of them: every member applies
/// the same log, so a check that is itself wrong would stop them all.
/// </summary>
internal static class Rule
{
    /// <summary>Ask this before a condition that is not cheap. The simulator sets it for its process.</summary>
#if DEBUG
    public static bool IsChecked { get; set; } = true;
#else
    public static bool IsChecked { get; set; }
#endif

    public static void Holds(bool condition, string rule)
    {
        if (IsChecked && !condition)
            throw Broken(rule);
    }

    public static UnreachableException Broken(string rule) => new($"A rule is broken (this is a bug): {rule}");
}
