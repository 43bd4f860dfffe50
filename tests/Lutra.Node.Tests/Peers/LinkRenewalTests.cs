using Lutra.Tls;

namespace Lutra.Node.Tests.Peers;

public sealed class LinkRenewalTests
{
    private readonly PeerWorld world = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_certificate_of_another_CA_at_either_end_replaces_the_connection_and_loses_no_frame(int changed)
    {
        PeerTrust[] trust = [new("old", TrustsSeveralCas: false), new("old", TrustsSeveralCas: false)];
        var one = world.Start(1, options: new() { Trust = () => trust[0] });
        var two = world.Start(2, options: new() { Trust = () => trust[1] });
        one.SetTargets(PeerWorld.To(2));
        two.SetTargets(PeerWorld.To(1));
        world.RunFor(5);
        Array.Fill(trust, new("old", TrustsSeveralCas: true));
        world.RunFor(5);
        Assert.Equal(1, one.Exchange.Counters.Dialled);

        trust[changed] = new("new", TrustsSeveralCas: true);
        for (ulong round = 0; round < 2000; round++)
        {
            Assert.True(one.Send(2, PeerWorld.Heartbeat(1, 2, round)));
            Assert.True(two.Send(1, PeerWorld.Heartbeat(2, 1, round)));
            world.RunFor(0.005);
        }

        world.RunFor(30);
        Assert.Equal(2, one.Exchange.Counters.Dialled);
        Assert.Equal(1 + changed, two.Exchange.Counters.Dialled);
        Assert.Equal((2000, 2000), (one.Frames.Count, two.Frames.Count));
        Assert.Equal(0, one.Count("lost") + two.Count("lost"));
    }
}
