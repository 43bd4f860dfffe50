using System.Text.Json;
using Lutra.Client;
using Lutra.Node;
using Lutra.Protocol;
using Lutra.Server.Doctor;
using Lutra.Server.Rest.Following;

namespace Lutra.Cli.Client;

/// <summary>The calls whose responses contain the reports of Lutra.Node, which the client library does not depend on.</summary>
internal static class NodeReports
{
    public static Task<Received<ClusterReply>> ClusterAsync(
        this OperatorClient client, IEnumerable<string> endpoints, CancellationToken cancellationToken) =>
        client.CallAsync(endpoints, HttpMethod.Get, OperatorPaths.DoctorCluster, ClusterReply.Read, failed: null, cancellationToken);

    public static Task<Received<FollowReport>> FollowAsync(
        this OperatorClient client, IEnumerable<string> endpoints, HttpMethod method, string path, CancellationToken cancellationToken) =>
        client.CallAsync(
            endpoints, method, path, json => json.Deserialize(FollowJson.Format.FollowReport), failed: null, cancellationToken);
}
