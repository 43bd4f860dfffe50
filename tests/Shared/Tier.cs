namespace Lutra.Testing;

/// <summary>The tier that is running, from LUTRA_TIER: quick (<c>dotnet test</c>), check (<c>./check</c>) or full (<c>./check full</c>).</summary>
internal static class Tier
{
    public static string Name => Environment.GetEnvironmentVariable("LUTRA_TIER") is { Length: > 0 } name ? name : "quick";

    /// <summary>A count or size that the full tier raises.</summary>
    public static T Pick<T>(T usual, T full) => Pick(usual, usual, full);

    /// <summary>A count or size of a test that has a short form in the quick tier.</summary>
    public static T Pick<T>(T quick, T check, T full) => Name switch
    {
        "quick" => quick,
        "check" => check,
        "full" => full,
        var other => throw new InvalidOperationException($"LUTRA_TIER is '{other}'. Set it to quick, check or full."),
    };
}
