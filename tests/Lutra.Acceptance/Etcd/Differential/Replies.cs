using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>The parts of responses, and which of them always differ between two stores.</summary>
internal static class Replies
{
    private static readonly Dictionary<string, MessageParser> Parsers = V3.RpcReflection.Descriptor.Services
        .SelectMany(service => service.Methods)
        .ToDictionary(method => $"/{method.Service.FullName}/{method.Name}", method => method.OutputType.Parser);

    public static IMessage Parse(string path, byte[] reply) => Parsers[path].ParseFrom(reply);

    public static IMessage Parse(string path, string json) => Parsers[path].ParseJson(json);

    /// <summary>Ids, terms, sizes, times, and the order of unordered lists.</summary>
    /// <param name="member">The store's own id.</param>
    public static IMessage WithoutNature(IMessage reply, ulong member)
    {
        if (reply.Descriptor.FindFieldByName("header")?.Accessor.GetValue(reply) is V3.ResponseHeader header)
        {
            header.ClusterId = Sign(header.ClusterId);
            header.MemberId = header.MemberId == member ? 1 : header.MemberId;
            header.RaftTerm = Sign(header.RaftTerm);
        }

        switch (reply)
        {
            case V3.LeaseTimeToLiveResponse lease:
                lease.TTL = lease.TTL >= 0 && lease.GrantedTTL - lease.TTL is >= 0 and < 30 ? lease.GrantedTTL : lease.TTL;
                Order(lease.Keys, lease.Keys.OrderBy(key => key.ToBase64(), StringComparer.Ordinal));
                break;
            case V3.LeaseLeasesResponse list:
                Order(list.Leases, list.Leases.OrderBy(lease => lease.ID));
                break;
            case V3.MemberListResponse list:
                Show(list.Members, member);
                break;
            case V3.MemberAddResponse added:
                Show(added.Members, member);
                break;
            case V3.MemberRemoveResponse removed:
                Show(removed.Members, member);
                break;
            case V3.MemberUpdateResponse updated:
                Show(updated.Members, member);
                break;
            case V3.MemberPromoteResponse promoted:
                Show(promoted.Members, member);
                break;
            case V3.AuthenticateResponse { Token.Length: > 0 } entered:
                entered.Token = "token";
                break;
            case V3.HashResponse hash:
                hash.Hash = 0;
                break;
            case V3.StatusResponse status:
                (status.DbSize, status.DbSizeInUse) = (Math.Sign(status.DbSize), Math.Sign(status.DbSizeInUse));
                (status.RaftIndex, status.RaftAppliedIndex, status.RaftTerm) = (Sign(status.RaftIndex), Sign(status.RaftAppliedIndex), Sign(status.RaftTerm));
                status.Leader = status.Leader == member ? 1 : status.Leader;
                break;
        }

        return reply;
    }

    /// <summary>A request with a lease id that the store chose has a size that depends on the id.</summary>
    public static string WithoutSize(string refusal) =>
        refusal.StartsWith("grpc: received message larger", StringComparison.Ordinal) ? refusal[..refusal.IndexOf('(', StringComparison.Ordinal)] : refusal;

    private static void Show(Google.Protobuf.Collections.RepeatedField<V3.Member> members, ulong own)
    {
        foreach (var one in members)
            Own(one, own);
        Order(members, members.OrderBy(one => one.ID));
    }

    private static void Own(V3.Member shown, ulong member)
    {
        if (shown.ID != member)
            return;
        shown.ID = 1;
        shown.Name = "own";
        for (var at = 0; at < shown.PeerURLs.Count; at++)
            shown.PeerURLs[at] = "own";
        for (var at = 0; at < shown.ClientURLs.Count; at++)
            shown.ClientURLs[at] = "own";
    }

    private static void Order<T>(Google.Protobuf.Collections.RepeatedField<T> field, IEnumerable<T> ordered)
    {
        T[] all = [.. ordered];
        field.Clear();
        field.AddRange(all);
    }

    private static ulong Sign(ulong number) => number == 0 ? 0UL : 1;
}
