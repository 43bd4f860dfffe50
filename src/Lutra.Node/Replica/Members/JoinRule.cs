using Lutra.Abstractions.Text;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Context;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Which nodes may add themselves to the cluster. The member that is asked applies the rule, because it has accepted the connection, and so
/// does the leader, because it knows the users best. A member that was added for the node is bound by <see cref="MemberTasks"/> instead.
/// </summary>
internal static class JoinRule
{
    /// <summary>Why the node at this address must be added by somebody else, or null.</summary>
    public static string? RefusalOf(string address, NodeContext context, LutraNodeOptions options, ReplicaStorage storage)
    {
        var remedy = $"'lutra member add {PrintableText.Shorten(PrintableText.Of(address))}'. The node then joins by itself.";
        if (options.Mode == NodeMode.Etcd)
            return $"As in etcd, a node must be added first: {remedy}";

        // Users that are about to be enabled count too.
        var hasUsers = storage.Keyspace.Auth.IsEnabled || storage.IsAuthStateBehind
            || options.Get(OptionTable.InitialRootPassword) is not null
            || (options.Follower is { HasCredentials: true } && storage.Keyspace.Following is not { HasCopy: true });
        return hasUsers && !context.VerifiesPeers()
            ? $"The cluster has users, and its peers have no secret or CA of their own, so root must add the node: {remedy}"
            : null;
    }
}
