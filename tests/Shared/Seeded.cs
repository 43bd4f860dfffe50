using System.Globalization;
using FsCheck;

namespace Lutra.Testing;

/// <summary>
/// The seeds of random tests. All are offsets from one base, which is 0, or fresh in the full tier, unless LUTRA_SEED sets it.
/// The command that repeats a test goes to its output, which is shown if it fails.
/// </summary>
internal static class Seeded
{
    /// <summary>Keep it out of a theory's data: another process, with another base, may discover the tests.</summary>
    public static int Base { get; } = Environment.GetEnvironmentVariable("LUTRA_SEED") is { Length: > 0 } given
        ? int.Parse(given, NumberStyles.None, CultureInfo.InvariantCulture)
        : Tier.Pick(0, full: Random.Shared.Next(1 << 29));

    /// <summary>The seed of a test that needs only one. <see cref="Search.Rounds"/> gives many.</summary>
    public static int Seed(int offset = 1)
    {
        WriteRepeatLine(Base);
        return Base + offset;
    }

    /// <summary>Checks a property that draws its own input.</summary>
    public static void ForAll(int cases, Action<Random> check)
    {
        foreach (var seed in Search.Rounds(cases))
            check(new Random(seed));
    }

    /// <summary>Checks a property that applies only to some inputs, and fails if it applied to none.</summary>
    /// <param name="check">Returns whether it reached its assertion.</param>
    public static void ForApplicable(int cases, Func<Random, bool> check)
    {
        var applied = 0;
        ForAll(cases, random => applied += check(random) ? 1 : 0);
        Assert.True(applied > 0, $"None of {cases} cases reached the assertion.");
    }

    /// <summary>The settings of an FsCheck property.</summary>
    public static Config Cases(int count) =>
        Config.QuickThrowOnFailure.WithMaxTest(count).WithQuietOnSuccess(true).WithReplay((ulong)Seed(), 0x9E3779B97F4A7C15);

    public static void WriteRepeatLine(int baseSeed)
    {
        var test = TestContext.Current;
        test.TestOutputHelper?.WriteLine(
            $"Repeat with: LUTRA_TIER={Tier.Name} LUTRA_SEED={baseSeed} dotnet test tests/{typeof(Seeded).Assembly.GetName().Name} "
            + $"--filter {test.TestClass?.TestClassSimpleName}.{test.TestMethod?.MethodName}");
    }
}
