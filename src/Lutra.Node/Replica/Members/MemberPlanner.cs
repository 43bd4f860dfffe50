using System.Globalization;
using Lutra.Abstractions.Text;
using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// The rules for membership changes that concern ids and addresses. The Raft core checks voters and majorities. Has no side effects.
/// </summary>
/// <param name="current">The configuration in force.</param>
/// <param name="isRepeated">The change was sent before and may already be done, which is no reason to refuse it.</param>
/// <param name="helloOf">The hello of this node or a connected one; null for other nodes.</param>
/// <param name="random">For member ids.</param>
internal sealed class MemberPlanner(Configuration current, bool isRepeated, Func<NodeId, Hello?> helloOf, Random random)
{
    public MemberPlan Plan(MemberChange change) => change switch
    {
        AddMember add => Add(add, null),
        AdmitNode admit => Admit(admit),
        RemoveMember remove => Remove(remove),
        PromoteMember promote => Promote(promote),
        ReplaceMember replace => Replace(replace),
        MoveMember move => Move(move, null),
        ChangeWithUrls { Change: AddMember add } withUrls => Add(add, MemberUrls.TryParse(withUrls.Attributes)),
        ChangeWithUrls { Change: MoveMember move } withUrls => Move(move, MemberUrls.TryParse(withUrls.Attributes)),
        _ => throw new System.Diagnostics.UnreachableException($"Unexpected value: {change}"),
    };

    /// <summary>Finds a member by its node id, member id or peer address.</summary>
    public static Member? Find(Configuration members, string name) =>
        members.Members.FirstOrDefault(member => member.Label == name && name.Length > 0)
        ?? (name.Length <= 16 && ulong.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? members.Members.FirstOrDefault(member => member.Id.Value == id) : null)
        ?? (PeerAddress.TryParse(name, out _) is { } address ? members.Members.FirstOrDefault(member => member.PeerAddress == address.ToString()) : null);

    /// <summary>The members after promoting a learner and removing the member that it replaces.</summary>
    public static IReadOnlyList<Member> Promoted(Configuration members, Member learner) =>
        [.. Without(members, learner.Replaces).Where(member => member.Id != learner.Id), learner with { Role = MemberRole.Voter, AutoPromote = false, Replaces = null }];

    public static string NameOf(Member member) => member.Label.Length > 0 ? member.Label : $"{member.Id} at {PrintableText.Of(member.PeerAddress)}";

    private MemberPlan Add(AddMember add, MemberUrls? urls)
    {
        if (Place.Of(add.Address, add.ClientAddress, add.Label, out var fault) is not { } place)
            return MemberPlan.Refuse(LutraError.InvalidArgument, fault!);
        if (At(place.PeerAddress) is { } there)
        {
            return add.Label is null || there.Label.Length == 0 || there.Label == add.Label
                ? MemberPlan.Unchanged(there.Id)
                : MemberPlan.Refuse(LutraError.MemberExists, $"The address {place.PeerAddress} belongs to member {NameOf(there)}; remove that member first, or use a different address.");
        }

        return Taken(place) ?? Room(1) ?? Added(place, add.Promotion == MemberPromotion.Automatic, null, urls);
    }

    private MemberPlan Admit(AdmitNode admit)
    {
        if (current.MemberOf(admit.Node) is { } known)
            return MemberPlan.Unchanged(known.Id);
        if (Place.Of(admit.PeerAddress, admit.ClientAddress, admit.Label, out var fault) is not { } place)
            return MemberPlan.Refuse(LutraError.InvalidArgument, fault!);
        var kept = current.Members.FirstOrDefault(member => member.Node is null && member.PeerAddress == place.PeerAddress
            && (member.Label.Length == 0 || member.Label == place.Label || !admit.LabelGiven));
        if (kept is not null)
            return Bound(kept, admit.Node, place);
        if (At(place.PeerAddress) is { } there)
            return MemberPlan.Refuse(LutraError.MemberExists, $"The address {place.PeerAddress} belongs to member {NameOf(there)}; if that node is lost, run 'lutra member replace {NameOf(there)}'.");
        return Taken(place) ?? Room(1) ?? Added(place, autoPromote: true, admit.Node);
    }

    /// <summary>Assigns a node to the member that was added for its address.</summary>
    public MemberPlan Bound(Member kept, NodeId node, Place place)
    {
        if (current.Members.FirstOrDefault(member => member.Label == place.Label && member.Id != kept.Id) is { } namesake)
            return MemberPlan.Refuse(LutraError.MemberExists, $"Id {place.Label} belongs to the member at {namesake.PeerAddress}; start the node with a unique id.");
        var bound = kept with { Node = node, Label = place.Label, PeerAddress = place.PeerAddress, ClientAddress = place.ClientAddress };
        return MemberPlan.Propose([.. current.Members.Where(member => member.Id != kept.Id), bound], kept.Id);
    }

    private MemberPlan Remove(RemoveMember remove)
    {
        if (Find(current, remove.Member) is not { } member)
            return Missing(remove.Member);
        if (member.Role == MemberRole.Voter && current.Voters.Count == 1)
            return MemberPlan.Refuse(LutraError.ChangeRefused, $"Member {NameOf(member)} is the last voter. Add another voter first.");
        return MemberPlan.Propose(Without(current, member.Id), member.Id);
    }

    private MemberPlan Promote(PromoteMember promote)
    {
        if (Find(current, promote.Member) is not { } member)
            return MemberPlan.Refuse(LutraError.MemberNotFound, NotFound(promote.Member));
        if (member.Role == MemberRole.Voter)
            return MemberPlan.Unchanged(member.Id);
        return member.Node is null
            ? MemberPlan.Refuse(LutraError.ChangeRefused, $"Member {NameOf(member)} has never started: start its node first.")
            : MemberPlan.Propose(Promoted(current, member), member.Id);
    }

    private MemberPlan Replace(ReplaceMember replace)
    {
        if (Find(current, replace.Member) is not { } old)
            return Missing(replace.Member);
        var isSamePlace = replace.Address is null;
        if (Place.Of(replace.Address ?? old.PeerAddress, replace.ClientAddress ?? (isSamePlace ? old.ClientAddress : null), replace.Label ?? (isSamePlace ? old.Label : null), out var fault)
            is not { } place)
            return MemberPlan.Refuse(LutraError.InvalidArgument, fault!);
        isSamePlace |= place.PeerAddress == old.PeerAddress;
        if (!isSamePlace && At(place.PeerAddress) is { } there)
        {
            return there.Replaces == old.Id
                ? MemberPlan.Unchanged(there.Id)
                : MemberPlan.Refuse(LutraError.MemberExists, $"The address {place.PeerAddress} belongs to member {NameOf(there)}.");
        }

        if (isSamePlace && old.Node is null)
            return MemberPlan.Unchanged(old.Id);
        if (isSamePlace && old.Node is { } node && helloOf(node) is not null)
            return MemberPlan.Refuse(LutraError.ChangeRefused, $"Member {NameOf(old)} is still running. Stop it first, or specify the address of its replacement.");
        if (current.Members.FirstOrDefault(member => member.Label == place.Label && place.Label.Length > 0 && member.Id != old.Id) is { } namesake)
            return MemberPlan.Refuse(LutraError.MemberExists, $"Id {place.Label} belongs to the member at {namesake.PeerAddress}.");
        if (isSamePlace && old.Role == MemberRole.Voter && current.Voters.Count == 1)
            return MemberPlan.Refuse(LutraError.ChangeRefused, $"Member {NameOf(old)} is the last voter. If all voters are lost, use 'lutra recover'.");

        // A learner can be replaced at once. A voter keeps its vote until its replacement can vote.
        var goesAtOnce = isSamePlace || old.Role == MemberRole.Learner;
        if (!goesAtOnce && place.Label == old.Label)
            return MemberPlan.Refuse(LutraError.MemberExists, $"Id {place.Label} stays in use until the replacement is complete. Choose a different id for the new node.");
        var next = new Member(Draw(), null, place.Label, place.PeerAddress, place.ClientAddress, MemberRole.Learner)
        {
            AutoPromote = old.Role == MemberRole.Voter || old.AutoPromote,
            Replaces = goesAtOnce ? null : old.Id,
            Attributes = isSamePlace && MemberUrls.TryParse(old.Attributes) is { } urls ? MemberUrls.OfPeer(urls.Peer).ToString() : "",
        };
        if (goesAtOnce)
            return MemberPlan.Propose([.. Without(current, old.Id), next], next.Id);
        return Room(1) ?? MemberPlan.Propose([.. current.Members, next], next.Id);
    }

    private MemberPlan Move(MoveMember move, MemberUrls? urls)
    {
        if (Find(current, move.Member) is not { } member)
            return MemberPlan.Refuse(LutraError.MemberNotFound, NotFound(move.Member));
        if (Place.Of(move.PeerAddress, null, null, out var fault) is not { } place)
            return MemberPlan.Refuse(LutraError.InvalidArgument, fault!);
        if (place.PeerAddress == member.PeerAddress && urls is null)
            return MemberPlan.Unchanged(member.Id);
        if (At(place.PeerAddress) is { } there && there.Id != member.Id)
            return MemberPlan.Refuse(LutraError.MemberExists, $"The address {place.PeerAddress} belongs to member {NameOf(there)}.");

        // Unless it has etcd's options, a running node reports its own address, and the new one when it is restarted there.
        if (member.Node is { } node && helloOf(node) is { Attributes.Length: 0 })
            return MemberPlan.Unchanged(member.Id);
        if (MemberUrls.TryParse(member.Attributes) is { } recorded)
            urls = recorded with { Peer = urls?.Peer ?? [new HttpUrl(recorded.Peer.Any(url => url.IsTls), place.PeerAddress)] };
        if (urls is { Fits: false })
            return MemberPlan.Refuse(LutraError.InvalidArgument, $"A member's name and URLs can have at most {MemberUrls.BytesMax} bytes.");
        var client = member.ClientAddress == member.PeerAddress ? place.PeerAddress : member.ClientAddress;
        var moved = member with { PeerAddress = place.PeerAddress, ClientAddress = client, Attributes = urls?.ToString() ?? "" };
        return moved == member
            ? MemberPlan.Unchanged(member.Id)
            : MemberPlan.Propose([.. current.Members.Where(other => other.Id != member.Id), moved], member.Id);
    }

    private MemberPlan Added(Place place, bool autoPromote, NodeId? node, MemberUrls? urls = null)
    {
        var added = new Member(Draw(), node, place.Label, place.PeerAddress, place.ClientAddress, MemberRole.Learner)
        {
            AutoPromote = autoPromote,
            Attributes = urls?.ToString() ?? "",
        };
        return MemberPlan.Propose([.. current.Members, added], added.Id);
    }

    private MemberPlan? Taken(Place place)
    {
        if (place.Label.Length > 0 && current.Members.FirstOrDefault(member => member.Label == place.Label) is { } namesake)
        {
            return MemberPlan.Refuse(
                LutraError.MemberExists, $"Id {place.Label} belongs to the member at {namesake.PeerAddress}. Choose a different id, or run 'lutra member replace {place.Label}' if that node is lost.");
        }

        return null;
    }

    private MemberPlan? Room(int more) => current.Members.Length + more <= ClusterProposal.MembersMax
        ? null
        : MemberPlan.Refuse(LutraError.ChangeRefused, $"The cluster has {current.Members.Length} members; the limit is {ClusterProposal.MembersMax}.");

    private MemberPlan Missing(string name) =>
        isRepeated ? MemberPlan.Unchanged(default) : MemberPlan.Refuse(LutraError.MemberNotFound, NotFound(name));

    private string NotFound(string name) =>
        $"Member '{PrintableText.Of(name)}' does not exist; the members are "
        + $"{string.Join(", ", current.Members.OrderBy(member => Label.TryParse(member.Label, out _)).Select(NameOf))}.";

    private Member? At(string peerAddress) => current.Members.FirstOrDefault(member => member.PeerAddress == peerAddress);

    public static IReadOnlyList<Member> Without(Configuration members, MemberId? gone) =>
        [.. members.Members.Where(member => member.Id != gone).Select(member => member.Replaces == gone ? member with { Replaces = null } : member)];

    private MemberId Draw()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        while (true)
        {
            random.NextBytes(bytes);
            var id = new MemberId(BitConverter.ToUInt64(bytes));
            if (id.Value != 0 && current.Members.All(member => member.Id != id))
                return id;
        }
    }
}
