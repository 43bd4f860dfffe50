using FsCheck;

namespace Lutra.Testing;

/// <summary>Settings for property tests. They try the same cases in every run; the full tier draws a new seed, which a failure prints.</summary>
internal static class Seeded
{
    public static Config Cases(int count)
    {
        var random = Config.QuickThrowOnFailure.WithMaxTest(count).WithQuietOnSuccess(true);
        return Tier.Pick(random.WithReplay(1, 0x9E3779B97F4A7C15), full: random);
    }
}
