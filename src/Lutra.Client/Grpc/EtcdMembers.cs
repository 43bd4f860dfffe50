using System.Globalization;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Status and members of an etcd cluster.</summary>
internal sealed class EtcdMembers(EtcdConnection server)
{
    private const string Cluster = "etcdserverpb.Cluster/";
    private const string Maintenance = "etcdserverpb.Maintenance/";

    public async ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken)
    {
        var status = await AskAsync(cancellationToken).ConfigureAwait(false);
        var list = await ListAsync(status, cancellationToken).ConfigureAwait(false);
        var id = Id(status.Header.MemberId);
        var own = list.Members.FirstOrDefault(member => member.Id == id);
        var leader = list.Members.FirstOrDefault(member => member.IsLeader);
        return new NodeStatus(
            own?.Label ?? id, id, list.Cluster, "", status.IsLearner ? NodeRole.Learner : own is { IsLeader: true } ? NodeRole.Leader : NodeRole.Follower, status.RaftTerm,
            leader?.Label, leader?.ClientAddress, status.RaftIndex, status.RaftAppliedIndex, status.RaftIndex, EtcdReplies.RevisionOf(status.Header), Revision.None,
            list.Members.Length, $"etcd {status.Version}", status.Errors.Count == 0 ? "ok" : string.Join("; ", status.Errors), []);
    }

    public async ValueTask<MemberList> ListAsync(CancellationToken cancellationToken) => await ListAsync(await AskAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);

    public async ValueTask<MemberChangeResult> ChangeAsync(MemberChange change, CancellationToken cancellationToken)
    {
        switch (change)
        {
            case AddMember { Label: not null }:
                throw server.Refuse("lets a node choose its own name: add it by its address alone");
            case AddMember { ClientAddress: not null }:
                throw server.Refuse("learns a node's client address from the node itself");
            case AddMember add:
                var request = new V3.MemberAddRequest { PeerURLs = { Url(add.Address) }, IsLearner = add.Promotion == MemberPromotion.Manual };
                var added = await server.WriteAsync(
                    Cluster + "MemberAdd", request, V3.MemberAddResponse.Parser, static reply => reply.Member ?? throw new FormatException("No member was specified."), default,
                    cancellationToken).ConfigureAwait(false);
                return await DoneAsync(Id(added.ID), cancellationToken).ConfigureAwait(false);
            case RemoveMember remove:
                var gone = await FindAsync(remove.Member, cancellationToken).ConfigureAwait(false);
                await server.WriteAsync(
                    Cluster + "MemberRemove", new V3.MemberRemoveRequest { ID = gone }, V3.MemberRemoveResponse.Parser, static reply => reply, default, cancellationToken).ConfigureAwait(false);
                return await DoneAsync(Id(gone), cancellationToken).ConfigureAwait(false);
            case PromoteMember promote:
                var voter = await FindAsync(promote.Member, cancellationToken).ConfigureAwait(false);
                await server.WriteAsync(
                    Cluster + "MemberPromote", new V3.MemberPromoteRequest { ID = voter }, V3.MemberPromoteResponse.Parser, static reply => reply, default, cancellationToken).ConfigureAwait(false);
                return await DoneAsync(Id(voter), cancellationToken).ConfigureAwait(false);
            default:
                throw server.Refuse("cannot replace a member in one step: add the new one, then remove the old one");
        }
    }

    /// <summary>Only the leader can do this. Other members answer with "unavailable", and the client tries the next one.</summary>
    public async ValueTask<string> MoveLeaderAsync(string? to, CancellationToken cancellationToken)
    {
        var list = await ListAsync(cancellationToken).ConfigureAwait(false);
        var target = to is null
            ? list.Members.FirstOrDefault(member => member is { IsLeader: false, IsLearner: false, HasStarted: true })
                ?? throw new LutraException(LutraError.ChangeRefused, "There is no other voter to transfer leadership to.")
            : Find(list, to);
        if (target.IsLeader)
            return target.Label;
        await server.WriteAsync(
            Maintenance + "MoveLeader", new V3.MoveLeaderRequest { TargetID = Number(target.Id) }, V3.MoveLeaderResponse.Parser, static reply => reply, default, cancellationToken).ConfigureAwait(false);
        return target.Label;
    }

    private ValueTask<V3.StatusResponse> AskAsync(CancellationToken cancellationToken) => server.ReadAsync(
        Maintenance + "Status", new V3.StatusRequest(), V3.StatusResponse.Parser,
        static reply => reply.Header is null ? throw new FormatException("The response has no header.") : reply, cancellationToken);

    private async ValueTask<MemberList> ListAsync(V3.StatusResponse status, CancellationToken cancellationToken)
    {
        var reply = await server.ReadAsync(Cluster + "MemberList", new V3.MemberListRequest(), V3.MemberListResponse.Parser, static reply => reply, cancellationToken).ConfigureAwait(false);
        return new MemberList(Id(status.Header.ClusterId), [.. reply.Members.Select(member => new ClusterMember(
            Id(member.ID), member.Name, Address(member.PeerURLs), Address(member.ClientURLs), member.IsLearner, HasStarted: member.Name.Length > 0,
            IsLeader: member.ID == status.Leader))]);
    }

    private async ValueTask<MemberChangeResult> DoneAsync(string member, CancellationToken cancellationToken) =>
        new(member, Changed: true, await ListAsync(cancellationToken).ConfigureAwait(false));

    private async ValueTask<ulong> FindAsync(string name, CancellationToken cancellationToken) => Number(Find(await ListAsync(cancellationToken).ConfigureAwait(false), name).Id);

    private static ClusterMember Find(MemberList list, string name) =>
        list.Members.FirstOrDefault(member => member.Label == name || member.Id == name || member.PeerAddress == name)
        ?? throw new LutraException(LutraError.MemberNotFound, $"Member '{name}' does not exist. Specify a name, a hexadecimal member ID or a peer address.");

    private static string Address(IEnumerable<string> urls) => urls.FirstOrDefault() is not { } url ? ""
        : url.IndexOf("://", StringComparison.Ordinal) is >= 0 and var at ? url[(at + 3)..] : url;

    private static string Url(string address) => address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}";

    private static string Id(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    private static ulong Number(string id) => ulong.Parse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
