using Lutra.Abstractions.Text;
using Lutra.Node.Peers.Frames;

namespace Lutra.Node.Formation;

/// <summary>The id and the addresses of a member, validated and normalized.</summary>
/// <param name="Label">"": not known yet.</param>
internal sealed record Place(string Label, string PeerAddress, string ClientAddress)
{
    /// <returns>Null if a value is invalid; <paramref name="fault"/> has the reason.</returns>
    public static Place? Of(string peerAddress, string? clientAddress, string? label, out string? fault)
    {
        fault = null;
        if (Model.PeerAddress.TryParse(peerAddress, out var peerFault) is not { } peer)
            fault = $"'{PrintableText.Of(peerAddress)}' is not a valid address: {peerFault}.";
        else if (Model.PeerAddress.TryParse(clientAddress ?? peerAddress, out var clientFault) is not { } client)
            fault = $"'{PrintableText.Of(clientAddress!)}' is not a valid address: {clientFault}.";
        else if (label is { Length: > 0 } && Model.Label.TryParse(label, out var labelFault) is null)
            fault = $"'{PrintableText.Of(label)}' is not a valid id: {labelFault}.";
        else if (!ClusterProposalFormat.IsShort(peer.ToString()) || !ClusterProposalFormat.IsShort(client.ToString()))
            fault = $"An address can have at most {ClusterProposalFormat.AddressBytesMax} bytes.";
        else
            return new Place(label ?? "", peer.ToString(), client.ToString());
        return null;
    }
}
