using Lutra.Node.Api.Results;

namespace Lutra.Node.Tests;

/// <summary>Calls that a node otherwise gets only from its server.</summary>
internal static class NodeInsides
{
    public static RevisionHashResult HashOfRevisions(this LutraNode node, Revision revision)
    {
        using var request = new HashRequest(node.Host, revision);
        return request.Run();
    }

    /// <returns>The auth revision at which the password was valid.</returns>
    public static async ValueTask<ulong> CheckPasswordAsync(this LutraNode node, string name, string password) =>
        (await node.Host.Users.CheckPasswordAsync(name, password, node.Clients.Embedded, CancellationToken.None)).Revision;
}
