using System.Diagnostics;
using System.Globalization;

namespace Lutra.Testing;

/// <summary>A random search that ends after its rounds, or after LUTRA_SEARCH_SECONDS, which the full tier sets.</summary>
/// <param name="share">The part of the time that it may take, if a test has several searches.</param>
internal sealed class Search(int roundsMax, double share = 1)
{
    private readonly Stopwatch clock = new();

    /// <summary>How many rounds have ended.</summary>
    public int Done { get; private set; }

    /// <summary>The seed of each round. If a round fails, the test's output has the command that begins with that round.</summary>
    /// <param name="first">The offset of the first seed from <see cref="Seeded.Base"/>.</param>
    public static IEnumerable<int> Rounds(int roundsMax, int first = 0)
    {
        var search = new Search(roundsMax);
        var repeatFrom = Seeded.Base;
        try
        {
            for (var round = 0; search.ContinuesAfter(round); round++)
            {
                repeatFrom = Seeded.Base + round;
                yield return repeatFrom + first;
            }

            // An assertion after the loop depends on all rounds.
            repeatFrom = Seeded.Base;
        }
        finally
        {
            Seeded.WriteRepeatLine(repeatFrom);
        }
    }

    /// <summary>The time counts from the first call.</summary>
    public bool ContinuesAfter(int rounds)
    {
        clock.Start();
        Done = rounds;
        var isSpent = Environment.GetEnvironmentVariable("LUTRA_SEARCH_SECONDS") is { Length: > 0 } seconds
            && clock.Elapsed.TotalSeconds > int.Parse(seconds, CultureInfo.InvariantCulture) * share;
        return rounds < roundsMax && (rounds == 0 || !isSpent);
    }
}
