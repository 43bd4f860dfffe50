using Lutra.Node.Model.Options;

namespace Lutra.Server.Doctor;

/// <summary>
/// How to start the node of a member that was added. It names options and no whole command, because the others, such as the paths of
/// certificates, are known only on the new machine.
/// </summary>
internal sealed class JoinAdvice(ClusterMember added, IEnumerable<ClusterMember> members, string clusterName)
{
    public const string Start = "with an empty data directory. If 'lutra init' wrote its files, they have all that it needs. "
        + "Otherwise give it the options of the other members, but";

    /// <summary>The options of <c>lutra serve</c>.</summary>
    public string ServeOptions
    {
        get
        {
            var peers = string.Join(',', members.Where(member => member.HasStarted).Select(member => member.PeerAddress));
            var addresses = added.ClientAddress.Length == 0 || added.ClientAddress == added.PeerAddress
                ? $"--addr={added.PeerAddress}"
                : $"--addr={added.ClientAddress} --peer-addr={added.PeerAddress}";
            return $"--id={Id}{(clusterName == "1" ? "" : $" --cluster={clusterName}")} {addresses} --join --peers={peers}";
        }
    }

    // A member that was added without an id takes that of its node, so any free one will do.
    private string Id => added.Label.Length > 0
        ? added.Label
        : Enumerable.Range(1, int.MaxValue).Select(number => $"{number}").First(id => members.All(member => member.Label != id));

    /// <summary>The options for another way of starting. The cluster is always named, because the default of <c>lutra etcd</c> differs.</summary>
    public string OptionsFor(OptionNames names) =>
        $"{names[OptionTable.Id]}={Id}, {names[OptionTable.Cluster]}={clusterName}, {names[OptionTable.Join]} "
        + $"and all members in {names[OptionTable.Peers]}";
}
