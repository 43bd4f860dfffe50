using Lutra.Raft;
using Lutra.Simulation.Coverage;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Mistakes;
using Lutra.Simulation.Runs.Takeovers;

namespace Lutra.Simulation.Tests.Runs;

public sealed class TakeoverTests
{
    [Fact]
    [CheckTier]
    public void A_takeover_survives_crashes_in_every_phase_and_at_every_step()
    {
        var marks = MarkSheet.Begin();
        try
        {
            // The seeds end as soon as they have reached every point.
            for (var seed = 1UL; Missing().Length > 0; seed++)
            {
                Assert.True(seed <= 300, $"Never hit: {string.Join(", ", Missing())}");
                var violation = MistakeCatalogue.Run(TakeoverScript.Title, WorldOf(seed));
                Assert.True(violation is null, $"lutra sim --seed {seed} --faults takeover: {violation}");
            }
        }
        finally
        {
            MarkSheet.End();
        }

        string[] Missing() => [.. TakeoverCoverage.All.Where(point => !marks.Has(point.Mark)).Select(point => point.Name)];
    }

    [Fact]
    public void A_seed_gives_the_same_takeover_twice()
    {
        MistakeWorld[] worlds = [WorldOf(3), WorldOf(3)];
        Assert.All(worlds, world => Assert.Null(MistakeCatalogue.Run(TakeoverScript.Title, world)));
        Assert.Equal(worlds[0].Cluster.Scheduler.EventHash, worlds[1].Cluster.Scheduler.EventHash);
    }

    private static MistakeWorld WorldOf(ulong seed) => new(RandomScenario.Draw(seed), TakeoverScript.Title);
}
