using Lutra.Server.Doctor.Checks;

namespace Lutra.Server.Tests.Doctor;

public sealed class LeaderCheckTests
{
    [Fact]
    public void A_node_that_waits_on_an_older_copy_gives_that_reason_instead_of_a_lost_majority()
    {
        var cluster = ClusterCheckTests.View("\"role\":\"follower\",\"waiting\":[\"It is a copy.\",\"Start node 3.\"]", null, null);
        Assert.Equal("It is a copy. Start node 3.", Assert.Single(LeaderCheck.Of(cluster)).Advice);
    }
}
