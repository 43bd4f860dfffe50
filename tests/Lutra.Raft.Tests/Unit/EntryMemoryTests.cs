namespace Lutra.Raft.Tests.Unit;

public sealed class EntryMemoryTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Applied_entries_stay_in_memory_only_for_a_live_follower_that_lacks_them(bool isBehind)
    {
        var world = new FaultFreeCluster(3, new RaftOptions());
        world.Tick(40);
        var leader = world.Leader;
        var follower = world[leader.Id.Value == 3 ? 2UL : 3UL];
        var first = leader.Last.Index.Next;
        world.Delivers = message => !isBehind || message is not AppendRequest || message.To != follower.Id;
        for (var entry = 0; entry < 20; entry++)
        {
            leader.Propose(new byte[100_000]);
            world.Settle();
        }

        Assert.Equal(isBehind, leader.Log.FirstInMemory <= first);
        Assert.Equal(isBehind, follower.Log.FirstInMemory <= first);
        Assert.True(leader.Log.FirstInMemory <= leader.Last.Index);
    }
}
