using Google.Protobuf;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Watches;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class WatchFloodTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task A_client_that_does_not_read_cannot_queue_unbounded_watch_requests()
    {
        using var door = new Authenticator(new AuthOptions());
        var api = new EtcdApi(node.Node, door, new EtcdFaceOptions(), hasTls: false, CancellationToken.None);
        var answers = new CountingWriter();
        using var stream = new WatchStream(new EtcdCall(api, node.Node, node.Node.Clients.Embedded, static _ => null, null, answers, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<EndOfStreamException>(() => stream.RunAsync(new Flood(50_000)));
        Assert.Equal(50_000, answers.Count);
        Assert.InRange(answers.MostAtOnce, 1, WatchStream.RequestsPerFlush);
    }

    /// <summary>Sends this many requests that are refused, and then disconnects.</summary>
    private sealed class Flood(int left) : MessageReader
    {
        private readonly byte[] request = new V3.WatchRequest { CreateRequest = new V3.WatchCreateRequest { StartRevision = -1 } }.ToByteArray();

        public override ValueTask<bool> ReadAsync(CancellationToken cancellationToken)
        {
            Message = request;
            return left-- > 0 ? new(true) : throw new EndOfStreamException();
        }
    }
}
