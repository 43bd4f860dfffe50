using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>What a node reports about itself: members, status, health, and its services.</summary>
public sealed class ClusterServiceTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Maintenance = "/etcdserverpb.Maintenance/";
    private const string Cluster = "/etcdserverpb.Cluster/";

    [Fact]
    public async Task A_member_is_listed_under_a_header_without_revision()
    {
        var list = await node.Client.CallAsync<V3.MemberListResponse>(Cluster + "MemberList", new V3.MemberListRequest { Linearizable = true });
        var member = Assert.Single(list.Members);
        Assert.Equal((node.Node.Standing!.Member, "1", false), (member.ID, member.Name, member.IsLearner));
        Assert.Equal($"http://{node.Served.Address}", Assert.Single(member.ClientURLs));
        Assert.Equal($"http://{node.Served.Address}", Assert.Single(member.PeerURLs));
        Assert.Equal(0, list.Header.Revision);
        Assert.NotEqual(0UL, list.Header.RaftTerm);
    }

    [Theory]
    [InlineData]
    [InlineData("")]
    [InlineData("localhost:2380")]
    [InlineData("ftp://localhost:2380")]
    [InlineData("http://localhost")]
    [InlineData("http://localhost:2380/path")]
    [InlineData("http://one:2380", "http://:2380")]
    public async Task A_member_with_invalid_urls_is_refused(params string[] urls) => await node.RefusedAsync(
        Cluster + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { urls } }, 3, "etcdserver: given member URLs are invalid");

    [Fact]
    public async Task An_unknown_member_is_not_found()
    {
        const string Message = "etcdserver: member not found";
        await node.RefusedAsync(Cluster + "MemberRemove", new V3.MemberRemoveRequest { ID = 5 }, 5, Message);
        await node.RefusedAsync(Cluster + "MemberPromote", new V3.MemberPromoteRequest { ID = 5 }, 5, Message);
        await node.RefusedAsync(Cluster + "MemberUpdate", new V3.MemberUpdateRequest { ID = 5, PeerURLs = { "http://a:1" } }, 5, Message);
        await node.RefusedAsync(
            Cluster + "MemberPromote", new V3.MemberPromoteRequest { ID = node.Node.Standing!.Member }, 9, "etcdserver: can only promote a learner member");
    }

    [Fact]
    public async Task The_last_voter_cannot_be_removed()
    {
        const string NotEnough = "etcdserver: re-configuration failed due to not enough started members";
        var last = new V3.MemberRemoveRequest { ID = node.Node.Standing!.Member };
        await node.RefusedAsync(Cluster + "MemberRemove", last, 9, NotEnough);
        var added = await node.Client.CallAsync<V3.MemberAddResponse>(Cluster + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { UnusedUrl() } });
        await node.RefusedAsync(Cluster + "MemberRemove", last, 9, NotEnough);
        await node.Client.CallAsync<V3.MemberRemoveResponse>(Cluster + "MemberRemove", new V3.MemberRemoveRequest { ID = added.Member.ID });
    }

    [Fact]
    public async Task The_address_of_a_stopped_member_can_be_updated()
    {
        var added = await node.Client.CallAsync<V3.MemberAddResponse>(Cluster + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { UnusedUrl() }, IsLearner = true });
        var update = new V3.MemberUpdateRequest { ID = added.Member.ID, PeerURLs = { UnusedUrl() } };
        var updated = await node.Client.CallAsync<V3.MemberUpdateResponse>(Cluster + "MemberUpdate", update);
        Assert.Equal(update.PeerURLs[0], updated.Members.Single(member => member.ID == added.Member.ID).PeerURLs.Single());
        update.ID = node.Node.Standing!.Member;
        await node.RefusedAsync(Cluster + "MemberUpdate", update, 9, "etcdserver: Peer URLs already exists");
        await node.Client.CallAsync<V3.MemberRemoveResponse>(Cluster + "MemberRemove", new V3.MemberRemoveRequest { ID = added.Member.ID });
    }

    [Fact]
    public async Task Only_one_learner_is_allowed_and_future_voters_do_not_count()
    {
        var second = UnusedUrl();
        var learner = await AddAsync(UnusedUrl(), isLearner: true);
        await node.RefusedAsync(
            Cluster + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { second }, IsLearner = true }, 9, "etcdserver: too many learner members in cluster");
        var voter = await AddAsync(UnusedUrl(), isLearner: false);
        await RemoveAsync(learner);
        var next = await AddAsync(second, isLearner: true);
        await RemoveAsync(voter);
        await RemoveAsync(next);
    }

    [Fact]
    public async Task Status_reports_version_leader_and_indexes()
    {
        var status = await node.Client.CallAsync<V3.StatusResponse>(Maintenance + "Status", new V3.StatusRequest());
        Assert.Matches(@"^3\.6\.\d+$", status.Version);
        Assert.Equal(status.Header.MemberId, status.Leader);
        Assert.True(status.RaftIndex >= status.RaftAppliedIndex && status.RaftAppliedIndex > 0);
        Assert.NotNull(status.DowngradeInfo);
        Assert.Empty(status.Errors);
    }

    [Fact]
    public async Task Defragment_and_downgrade_have_nothing_to_do()
    {
        Assert.Null((await node.Client.CallAsync<V3.DefragmentResponse>(Maintenance + "Defragment", new V3.DefragmentRequest())).Header);
        Assert.Empty((await node.Client.CallAsync<V3.AlarmResponse>(Maintenance + "Alarm", new V3.AlarmRequest())).Alarms);
        await node.RefusedAsync(Maintenance + "MoveLeader", new V3.MoveLeaderRequest { TargetID = 5 }, 9, "etcdserver: bad leader transferee");
        await node.RefusedAsync(Maintenance + "Downgrade", new V3.DowngradeRequest { Version = "3.5" }, 3, "etcdserver: invalid downgrade target version");
        await node.RefusedAsync(Maintenance + "Downgrade", new V3.DowngradeRequest { Version = "x" }, 3, "etcdserver: wrong downgrade target version format");
        await node.RefusedAsync(Maintenance + "Downgrade", new V3.DowngradeRequest { Action = (V3.DowngradeRequest.Types.DowngradeAction)9 }, 2, "etcdserver: unknown method");
    }

    [Fact]
    public async Task Login_is_refused_while_authentication_is_off()
    {
        await node.RefusedAsync("/etcdserverpb.Auth/Authenticate", new V3.AuthenticateRequest { Name = "a" }, 9, "etcdserver: authentication is not enabled");
        Assert.False((await node.Client.CallAsync<V3.AuthStatusResponse>("/etcdserverpb.Auth/AuthStatus", new V3.AuthStatusRequest())).Enabled);
    }

    [Fact]
    public async Task Health_is_reported_for_the_whole_server_only()
    {
        var health = await node.Client.CallAsync<V3.HealthCheckResponse>("/grpc.health.v1.Health/Check", new V3.HealthCheckRequest());
        Assert.Equal(V3.HealthCheckResponse.Types.ServingStatus.Serving, health.Status);
        await node.RefusedAsync("/grpc.health.v1.Health/Check", new V3.HealthCheckRequest { Service = "x" }, 5, "unknown service");
        using var watch = await node.Client.OpenAsync("/grpc.health.v1.Health/Watch", new V3.HealthCheckRequest());
        Assert.Equal(V3.HealthCheckResponse.Types.ServingStatus.Serving, (await watch.ReadAsync<V3.HealthCheckResponse>())!.Status);
    }

    [Fact]
    public async Task Reflection_lists_and_describes_every_service()
    {
        foreach (var version in (string[])["v1", "v1alpha"])
        {
            using var reflection = await node.Client.OpenAsync($"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo");
            await reflection.SendAsync(new V3.ServerReflectionRequest { ListServices = "" });
            var services = (await reflection.ReadAsync<V3.ServerReflectionResponse>())!.ListServicesResponse.Service.Select(service => service.Name).ToArray();
            Assert.Contains("etcdserverpb.KV", services);
            Assert.Contains("v3electionpb.Election", services);
            foreach (var service in services.Where(service => !service.EndsWith("v1alpha.ServerReflection", StringComparison.Ordinal)))
            {
                await reflection.SendAsync(new V3.ServerReflectionRequest { FileContainingSymbol = service });
                var described = (await reflection.ReadAsync<V3.ServerReflectionResponse>())!.FileDescriptorResponse;
                Assert.NotNull(described);
                Assert.NotEmpty(described.FileDescriptorProto);
            }

            await reflection.SendAsync(new V3.ServerReflectionRequest { FileByFilename = "none.proto" });
            Assert.Equal(5, (await reflection.ReadAsync<V3.ServerReflectionResponse>())!.ErrorResponse.ErrorCode);
        }
    }

    [Fact]
    public void Reflection_describes_every_method()
    {
        var described = new[] { V3.RpcReflection.Descriptor, V3.V3LockReflection.Descriptor, V3.V3ElectionReflection.Descriptor, V3.HealthReflection.Descriptor, V3.ReflectionReflection.Descriptor }
            .SelectMany(file => file.Services).SelectMany(service => service.Methods).Select(method => $"/{method.Service.FullName}/{method.Name}").ToHashSet();
        foreach (var path in node.Methods.Where(path => !path.Contains("v1alpha", StringComparison.Ordinal)))
            Assert.Contains(path, described);
    }

    private async Task<ulong> AddAsync(string url, bool isLearner) =>
        (await node.Client.CallAsync<V3.MemberAddResponse>(Cluster + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { url }, IsLearner = isLearner })).Member.ID;

    private async Task RemoveAsync(ulong member) =>
        await node.Client.CallAsync<V3.MemberRemoveResponse>(Cluster + "MemberRemove", new V3.MemberRemoveRequest { ID = member });

    // The node connects to every member that is added.
    private static string UnusedUrl() => $"http://127.0.0.1:{LoopbackPorts.Next()}";
}
