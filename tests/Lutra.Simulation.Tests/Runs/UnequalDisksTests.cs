using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Tests.Runs;

public sealed class UnequalDisksTests
{
    [Fact]
    [Reaches("node: history cut for room")]
    public void Every_member_keeps_up_and_the_newest_history_stays()
    {
        for (var seed = 1ul; seed <= (ulong)Tier.Pick(1, 6, 100); seed++)
        {
            var world = new MistakeWorld(RandomScenario.Draw(seed), UnequalDisksScript.Title);
            var violation = MistakeCatalogue.Run(UnequalDisksScript.Title, world);
            Assert.True(violation is null, $"Seed {seed}: {violation}");
            Assert.All(world.Members, node => Assert.True(node.Loop!.Replica!.Keyspace.CutEarlyMillis > 0));
        }
    }
}
