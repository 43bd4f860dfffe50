using Lutra.Client;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Nodes;

/// <summary>
/// A learner refuses what etcd's learners refuse, with etcd's message for etcd's clients, and with the leader's address for Lutra's.
/// </summary>
public sealed class LearnerTests : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-learner-");
    private ServedNode leader = null!;
    private ServedNode learner = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        leader = new ServedNode();
        learner = new ServedNode();
        await leader.StartAsync(directory.FullName);
        await leader.Node.WaitUntilReadyAsync(Stop);
        await leader.Node.ChangeMembersAsync(new AddMember(learner.Address, "2", Promotion: MemberPromotion.Manual), Stop);
        await learner.StartAsync(directory.FullName, "2", [leader.Address], join: true);
        await learner.Node.WaitUntilReadyAsync(Stop);
    }

    public async ValueTask DisposeAsync()
    {
        await learner.DisposeAsync();
        await leader.DisposeAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_learner_is_not_ready()
    {
        var answer = await RawHttp.SendAsync(learner.Port, "GET", "/readyz/non_learner");
        Assert.Equal(503, answer.Status);
        Assert.StartsWith("[-]non_learner failed: this node is a learner without a vote", answer.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_learner_sends_snapshots()
    {
        using var channel = new GrpcChannel(new Uri($"http://{learner.Address}"));
        var bytes = 0;
        await using var call = channel.Open("etcdserverpb.Maintenance/Snapshot", SnapshotResponse.Parser, Stop);
        await call.SendAsync(new SnapshotRequest(), Stop);
        call.Complete();
        while (await call.ReadAsync(Stop) is { } piece)
            bytes += piece.Blob.Length;
        Assert.True(bytes > 0);
    }

    [Fact]
    public async Task Learner_refusals_name_the_leader_only_to_lutras_client()
    {
        using (var etcds = new GrpcChannel(new Uri($"http://{learner.Address}")))
        {
            var request = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("name") };
            var told = await Assert.ThrowsAsync<GrpcException>(() => etcds.CallAsync("etcdserverpb.KV/Put", request, PutResponse.Parser, Stop).AsTask());
            Assert.Equal((9, "etcdserver: rpc not supported for learner"), (told.Status, told.Message));
            Assert.Equal((null, null, null), (told.Code, told.Detail, told.Leader));
        }

        await using (var one = new GrpcTransport())
        {
            var refused = await Assert.ThrowsAsync<LutraException>(() => one.Open(Endpoints.Parse(learner.Address)).PutAsync("name", "otter", cancellationToken: Stop).AsTask());
            Assert.Equal((LutraError.Unavailable, new LeaderHint("1", leader.Address)), (refused.Error, refused.Leader));
        }

        await using var client = PatientClient.Connect($"{learner.Address},{leader.Address}");
        Assert.Equal(new Revision(2), (await client.PutAsync("name", "otter", cancellationToken: Stop)).Revision);
    }
}
