namespace Lutra.Cli.Output;

internal static class StartAdvice
{
    /// <summary>How to start a restored or recovered node. Its data does not record which way is in use, so each gets a line.</summary>
    public static string For(string label, string directory, string clusterName, bool withPeers)
    {
        var isNamed = clusterName != "1";
        return string.Join(
            Environment.NewLine,
            $"  lutra serve --id={label} --dir={directory}{(isNamed ? $" --cluster={clusterName}" : "")} --addr=HOST:PORT{(withPeers ? " --peers=…" : "")}",
            $"  or: lutra etcd --name={label} --data-dir={directory} --initial-cluster-token={clusterName}{(withPeers ? " --initial-cluster=…" : "")}, with its URLs",
            $"  or embedded: Label={label}, Directory={directory}{(isNamed ? $", ClusterName={clusterName}" : "")}{(withPeers ? ", Peers=…" : "")}");
    }
}
