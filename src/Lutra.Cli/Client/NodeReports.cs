using System.Buffers.Text;
using System.Text.Json;
using Lutra.Client;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Json;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Rest.Following;

namespace Lutra.Cli.Client;

/// <summary>The calls whose responses contain the reports of Lutra.Node, which the client library does not depend on.</summary>
internal static class NodeReports
{
    public static Task<Received<ClusterReply>> ClusterAsync(
        this OperatorClient client, IEnumerable<string> endpoints, CancellationToken cancellationToken) =>
        client.CallAsync(endpoints, HttpMethod.Get, OperatorPaths.DoctorCluster, ClusterReply.Read, failed: null, cancellationToken);

    public static Task<Received<StatusReply>> StatusAsync(this OperatorClient client, string endpoint, CancellationToken stop) =>
        client.CallAsync(
            [endpoint], HttpMethod.Get, "/status", json => json.Deserialize(LutraJson.Lenient.StatusReply), failed: null, stop);

    public static Task<Received<UsageReply>> UsageAsync(
        this OperatorClient client, IEnumerable<string> endpoints, byte[] prefix, int entriesMax, CancellationToken cancellationToken)
    {
        var path = $"{OperatorPaths.Usage}?limit={entriesMax}&prefix_base64={Base64Url.EncodeToString(prefix)}";
        return client.CallAsync(endpoints, HttpMethod.Get, path, UsageReply.Read, failed: null, cancellationToken);
    }

    public static Task<Received<ClientsReply>> ClientsAsync(
        this OperatorClient client, IEnumerable<string> endpoints, CancellationToken cancellationToken) =>
        client.CallAsync(endpoints, HttpMethod.Get, OperatorPaths.Clients, ClientsReply.Read, failed: null, cancellationToken);

    public static Task<Received<FollowReport>> FollowAsync(
        this OperatorClient client, IEnumerable<string> endpoints, HttpMethod method, string path, CancellationToken cancellationToken) =>
        client.CallAsync(
            endpoints, method, path, json => json.Deserialize(FollowJson.Format.FollowReport), failed: null, cancellationToken);
}
