using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>Decides which of the voters that want to stop keep running, so that the rest has a majority. Has no side effects.</summary>
internal static class StopOrder
{
    /// <summary>
    /// Those with the smallest ids stay, as many as the majority lacks. Nobody stays for a majority that is already lost, or when all want
    /// to stop.
    /// </summary>
    /// <param name="helloOf">The hello of a connected node; null for other nodes.</param>
    public static bool MustStay(Configuration members, Hello own, Func<NodeId, Hello?> helloOf)
    {
        // A node that has not opened its log cannot vote yet.
        Hello[] running =
        [
            .. members.Voters.Select(node => node == own.Node ? own : helloOf(node)).OfType<Hello>()
                .Where(hello => !hello.IsStopping && hello.Opened != default),
        ];
        var majority = (members.Voters.Count / 2) + 1;
        return running.Length >= majority && running.Any(hello => !hello.WantsToStop)
            && running.OrderBy(hello => hello.WantsToStop).ThenBy(hello => hello.Node).Take(majority).Any(hello => hello.Node == own.Node);
    }
}
