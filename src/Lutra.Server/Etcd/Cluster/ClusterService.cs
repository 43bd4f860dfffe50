using System.Collections.Immutable;
using System.Globalization;
using Google.Protobuf;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Cluster;

/// <summary><c>etcdserverpb.Cluster</c>.</summary>
internal static class ClusterService
{
    private const string Service = "/etcdserverpb.Cluster/";

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "MemberList", RequiredAccess.User, V3.MemberListRequest.Parser, ListAsync),
        ProtoMethod.Unary(Service + "MemberAdd", RequiredAccess.Root, V3.MemberAddRequest.Parser, AddAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "MemberRemove", RequiredAccess.Root, V3.MemberRemoveRequest.Parser, RemoveAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "MemberUpdate", RequiredAccess.Root, V3.MemberUpdateRequest.Parser, UpdateAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "MemberPromote", RequiredAccess.Root, V3.MemberPromoteRequest.Parser, PromoteAsync) with { Writes = true },
    ];

    private static async ValueTask<IMessage> ListAsync(EtcdCall call, V3.MemberListRequest request)
    {
        // Wait until this node has applied every change that was acknowledged before the request.
        if (request.Linearizable)
            await call.Node.UpToDateAsync(call.Cancellation);
        var current = await call.Node.MembersAsync(call.Cancellation);
        return new V3.MemberListResponse { Header = Header(call), Members = { ToMessages(call, current) } };
    }

    private static async ValueTask<IMessage> AddAsync(EtcdCall call, V3.MemberAddRequest request)
    {
        var urls = PeerUrls.Parse(request.PeerURLs);
        var members = (await call.Node.MembersAsync(call.Cancellation)).Members;
        if (members.Any(member => HasOneOf(call, member, urls)))
            throw new GrpcException(EtcdErrors.PeerUrlExists);
        if (request.IsLearner && members.Count(IsShownAsLearner) >= call.Api.Options.LearnersMax)
            throw new GrpcException(EtcdErrors.TooManyLearners);

        // Every member starts as a learner, so that one that never starts does not count for quorum. A requested voter is promoted once it
        // has caught up.
        var promotion = request.IsLearner ? MemberPromotion.Manual : MemberPromotion.Automatic;
        var added = await ChangeAsync(call, new ChangeWithUrls(new AddMember(urls.PeerAddress, Promotion: promotion), urls.ToString()));
        var reply = new V3.MemberAddResponse { Header = Header(call), Members = { ToMessages(call, added.Members) } };
        var id = ParseId(added.Member);
        reply.Member = reply.Members.FirstOrDefault(member => member.ID == id)?.Clone();
        return reply;
    }

    private static async ValueTask<IMessage> RemoveAsync(EtcdCall call, V3.MemberRemoveRequest request)
    {
        var members = (await call.Node.MembersAsync(call.Cancellation)).Members;
        var member = Find(members, request.ID);

        // etcd's error for removing the last voter, whatever learners there are.
        var isLast = !member.IsLearner && members.Count(other => !other.IsLearner) == 1;
        var removed = await ChangeAsync(call, new RemoveMember(FormatId(request.ID)), isLast ? EtcdErrors.NotEnoughStartedMembers : null);
        return new V3.MemberRemoveResponse { Header = Header(call), Members = { ToMessages(call, removed.Members) } };
    }

    private static async ValueTask<IMessage> UpdateAsync(EtcdCall call, V3.MemberUpdateRequest request)
    {
        var members = (await call.Node.MembersAsync(call.Cancellation)).Members;
        var member = Find(members, request.ID);
        var urls = PeerUrls.Parse(request.PeerURLs);
        if (members.Any(other => other.Id != member.Id && HasOneOf(call, other, urls)))
            throw new GrpcException(EtcdErrors.PeerUrlExists);
        await MoveAsync(call, member, urls);
        var current = await call.Node.MembersAsync(call.Cancellation);
        return new V3.MemberUpdateResponse { Header = Header(call), Members = { ToMessages(call, current) } };
    }

    private static async ValueTask<IMessage> PromoteAsync(EtcdCall call, V3.MemberPromoteRequest request)
    {
        var member = Find((await call.Node.MembersAsync(call.Cancellation)).Members, request.ID);
        if (!member.IsLearner)
            throw new GrpcException(EtcdErrors.MemberNotLearner);
        if (!member.HasStarted)
            throw new GrpcException(EtcdErrors.LearnerNotReady);
        var promoted = await ChangeAsync(call, new PromoteMember(FormatId(request.ID)), EtcdErrors.LearnerNotReady);
        return new V3.MemberPromoteResponse { Header = Header(call), Members = { ToMessages(call, promoted.Members) } };
    }

    private static async ValueTask MoveAsync(EtcdCall call, ClusterMember member, MemberUrls urls)
    {
        try
        {
            var change = new ChangeWithUrls(new MoveMember(member.Id, urls.PeerAddress), urls.ToString());
            await call.Node.ChangeMembersAsync(change, call.Cancellation);
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.ChangeRefused)
        {
            // etcd has no error for this, so the reason is Lutra's.
            throw new GrpcException(GrpcStatusCode.FailedPrecondition, $"lutra: {refusal.Message}");
        }
    }

    /// <param name="refused">The error if the cluster refuses the change; null: unhealthy cluster.</param>
    private static async ValueTask<MemberChangeResult> ChangeAsync(EtcdCall call, MemberChange change, EtcdError? refused = null)
    {
        try
        {
            return await call.Node.ChangeMembersAsync(change, call.Cancellation);
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.ChangeRefused)
        {
            throw new GrpcException(refused ?? EtcdErrors.Unhealthy);
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.InvalidArgument)
        {
            throw new GrpcException(EtcdErrors.BadMemberUrls);
        }
    }

    private static ClusterMember Find(ImmutableArray<ClusterMember> members, ulong id) =>
        members.FirstOrDefault(member => ParseId(member.Id) == id) ?? throw new GrpcException(EtcdErrors.MemberNotFound);

    // etcd leaves the revision out of these headers.
    private static V3.ResponseHeader Header(EtcdCall call) => call.HeaderAt(Revision.None).ToMessage();

    private static IEnumerable<V3.Member> ToMessages(EtcdCall call, MemberList members) =>
        from member in members.Members
        orderby ParseId(member.Id)
        let urls = UrlsOf(call, member)
        select new V3.Member
        {
            ID = ParseId(member.Id),
            IsLearner = IsShownAsLearner(member),
            Name = urls.Name,
            PeerURLs = { urls.Peer.Select(url => url.ToString()) },
            ClientURLs = { urls.Client.Select(url => url.ToString()) },
        };

    private static MemberUrls UrlsOf(EtcdCall call, ClusterMember member) => PeerUrls.Of(member, call.Api.HasTls, call.Api.Node.Options);

    private static bool HasOneOf(EtcdCall call, ClusterMember member, MemberUrls urls) =>
        UrlsOf(call, member).Peer.Any(own => urls.Peer.Any(url => url.NormalAddress == own.NormalAddress));

    // A learner that will be promoted automatically was requested as a voter.
    private static bool IsShownAsLearner(ClusterMember member) => member.IsLearner && member.Promotion != MemberPromotion.Automatic;

    private static ulong ParseId(string id) => ulong.Parse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private static string FormatId(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
