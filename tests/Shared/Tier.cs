namespace Lutra.Testing;

/// <summary>The tier that is running, from LUTRA_TIER: quick (<c>dotnet test</c>), check (<c>./check</c>) or full (<c>./check full</c>).</summary>
internal static class Tier
{
    /// <summary>The count or size for the tier that is running.</summary>
    public static T Pick<T>(T quick, T check, T full) => Environment.GetEnvironmentVariable("LUTRA_TIER") switch
    {
        null or "" or "quick" => quick,
        "check" => check,
        "full" => full,
        var other => throw new InvalidOperationException($"LUTRA_TIER is '{other}'. Set it to quick, check or full."),
    };

    /// <summary>A count or size that only the full tier raises.</summary>
    public static T Pick<T>(T usual, T full) => Pick(usual, usual, full);
}
