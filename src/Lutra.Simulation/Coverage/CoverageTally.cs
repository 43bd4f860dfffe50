using Lutra.Raft;

namespace Lutra.Simulation.Coverage;

/// <summary>In how many runs each coverage point was hit.</summary>
internal sealed class CoverageTally
{
    private readonly int[] runsThatHit = new int[CoverageCatalogue.All.Count];

    public int Runs { get; private set; }

    public int Hit => runsThatHit.Count(runs => runs > 0);

    public void Add(MarkSheet sheet)
    {
        ArgumentNullException.ThrowIfNull(sheet);
        Runs++;
        for (var at = 0; at < runsThatHit.Length; at++)
            runsThatHit[at] += sheet.Has(CoverageCatalogue.All[at].Mark) ? 1 : 0;
    }

    /// <summary>The coverage points of a class that no run hit.</summary>
    public IReadOnlyList<NamedCoveragePoint> Missing(MarkClass expected) => [.. CoverageCatalogue.All.Where((mark, at) => mark.Mark.Expected == expected && runsThatHit[at] == 0)];

    /// <summary>Each coverage point with the share of runs that hit it, by name.</summary>
    public IEnumerable<(NamedCoveragePoint Mark, int Runs)> All => CoverageCatalogue.All.Select((mark, at) => (mark, runsThatHit[at]));
}
