using Lutra.Node;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Files;

namespace Lutra.Hosting.Etcd;

/// <summary>
/// Compares a member's options with the peer URLs that its cluster has recorded. etcd ignores <c>--initial-advertise-peer-urls</c> once it
/// has data. So a change of it moves the member only where etcd would be left at an address that it has
/// given up, and never undoes <c>member update</c>.
/// </summary>
internal sealed class PeerUrlCheck(LutraNode node, Action<NodeEvent> log)
{
    private readonly UrlOptions options = node.Options.Urls!;

    // Has the last address on which the option and the cluster agreed.
    private readonly string agreedFile = Path.Combine(node.Options.Directory, node.Options.Label, "advertised");

    /// <returns>False if it must be repeated.</returns>
    public async Task<bool> TryRunAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (OwnIn(await node.MembersAsync(cancellationToken)) is not { } own)
                return true;
            if (HasMoved(own.PeerAddress))
            {
                own = await UpdateAsync(own, options.Own.Peer, "--initial-advertise-peer-urls has changed", cancellationToken);
                if (own.PeerAddress != options.Own.PeerAddress)
                    return false;
            }

            Compare(own);
            await RequireTlsAsync(own, cancellationToken);
            return true;
        }
        catch (Exception failure)
            when (failure is LutraException { Error: not LutraError.Stopped } or IOException or UnauthorizedAccessException)
        {
            log(new(NodeEventLevel.Warning, $"The peer URLs of this member could not be checked or updated: {failure.Message}"));
            return false;
        }
    }

    // Without the file, the directory comes from 0.3.0, where the two always agreed.
    private bool HasMoved(string recorded) => options.HasPeerUrls && options.Own.PeerAddress != recorded
        && (ReadAgreed() ?? recorded) == recorded && !options.PeerListeners.Any(url => url.NormalAddress == recorded);

    private void Compare(ClusterMember own)
    {
        if (options.HasPeerUrls && options.Own.PeerAddress != own.PeerAddress)
        {
            log(new(NodeEventLevel.Warning, $"Peers look for this member at {own.PeerAddress}, not at --initial-advertise-peer-urls "
                + $"({options.Own.PeerAddress}). To move it, run: etcdctl member update {own.Id} --peer-urls=URL"));
        }
        else if (options.HasPeerUrls && ReadAgreed() != own.PeerAddress)
        {
            FileReplacement.WriteText(agreedFile, own.PeerAddress);
        }
    }

    // Otherwise a cluster that was restarted with certificates would try cleartext first for ever.
    private async Task RequireTlsAsync(ClusterMember own, CancellationToken cancellationToken)
    {
        if (options.ListensOnlyWithTls && MemberUrls.Announced(own.Attributes) is { } recorded && recorded.Peer.Any(url => !url.IsTls))
        {
            HttpUrl[] secure = [.. recorded.Peer.Select(url => url with { IsTls = true }).Distinct()];
            await UpdateAsync(own, secure, "this node accepts peers only with TLS", cancellationToken);
        }
    }

    private async Task<ClusterMember> UpdateAsync(
        ClusterMember own, IReadOnlyList<HttpUrl> peer, string reason, CancellationToken cancellationToken)
    {
        log(new(NodeEventLevel.Information, $"Changing the peer URLs of this member to {string.Join(',', peer)}, because {reason}."));
        var urls = MemberUrls.OfPeer(peer);
        var change = new ChangeWithUrls(new MoveMember(own.Id, urls.PeerAddress), urls.ToString());
        return OwnIn((await node.ChangeMembersAsync(change, cancellationToken)).Members) ?? own;
    }

    private ClusterMember? OwnIn(MemberList list) => list.Members.FirstOrDefault(member => member.Label == node.Options.Label);

    private string? ReadAgreed() => File.Exists(agreedFile) ? File.ReadAllText(agreedFile) : null;
}
