using System.Globalization;

namespace Lutra.Acceptance.Faults;

/// <summary>
/// How much of a fault a test injects: the tier's count, unless an environment variable overrides it (docs/design/testing.md).
/// </summary>
internal static class Amount
{
    /// <summary>The seed of every random choice of a test. Real processes do not repeat exactly, but the choices do.</summary>
    public static int Seed => Seeded.Seed();

    public static int Of(string variable, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var wanted) ? wanted : fallback;
}
