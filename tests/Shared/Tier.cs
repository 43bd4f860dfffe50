namespace Lutra.Testing;

/// <summary>The tier that is running, from LUTRA_TIER: quick (<c>dotnet test</c>), check (<c>./check</c>) or full (<c>./check full</c>).</summary>
internal static class Tier
{
    /// <summary>A count or size that the full tier raises.</summary>
    public static T Pick<T>(T usual, T full) => Environment.GetEnvironmentVariable("LUTRA_TIER") switch
    {
        null or "" or "quick" or "check" => usual,
        "full" => full,
        var other => throw new InvalidOperationException($"LUTRA_TIER is '{other}'. Set it to quick, check or full."),
    };
}
