namespace Lutra.Bench.Peers;

/// <summary>A column of <see cref="PeersBench"/>. Stores keep their defaults, except for addresses and what a comment explains.</summary>
/// <param name="Protocol">As the generator names it.</param>
/// <param name="Configure">Writes the files of one node among all, and returns its command.</param>
internal sealed record PeerStore(string Name, string Protocol, Func<PeerNode, PeerNode[], string[]> Configure)
{
    public bool IsLutra => Protocol is "rest" or "rest2" or "grpc";

    /// <summary>How long the load must run until a JIT compiler has finished.</summary>
    public int WarmUpSeconds { get; init; }

    /// <summary>HTTP/1.1 carries one request at a time, so it cannot share connections. By default, NATS refuses a fleet.</summary>
    public bool Runs(PeerWorkload workload) => (Protocol, workload.Operation) switch
    {
        ("rest", _) => workload.Connections >= workload.Callers,
        ("rest2", var operation) => operation != "watch",
        ("nats", "watch") => workload.Name != "fleet",
        (_, var operation) => operation != "batch",
    };

    public static PeerStore Lutra(string name, string protocol, string program) => new(name, protocol, (node, all) =>
    [
        .. LutraProcess.CommandOf(program), "serve", "--until-input-ends", $"--id={node.Id}", $"--dir={node.Folder}",
        $"--addr=127.0.0.1:{node.ClientPort}", $"--peers={string.Join(',', all.Select(each => $"{each.Id}=127.0.0.1:{each.ClientPort}"))}",
    ]);

    // By default, NATS acknowledges writes up to two minutes before it syncs them.
    public static PeerStore Nats(string program) => new("NATS", "nats", (node, all) =>
    {
        var routes = all.Where(other => other != node).Select(other => $"\"nats://127.0.0.1:{other.PeerPort}\"");
        var settings = node.Write("nats.conf", $$"""
            server_name: n{{node.Id}}
            listen: "127.0.0.1:{{node.ClientPort}}"
            jetstream { store_dir: "{{node.Folder}}", sync_interval: always }
            cluster { name: bench, listen: "127.0.0.1:{{node.PeerPort}}", routes: [{{string.Join(", ", routes)}}] }
            """);
        return [program, "--config", settings];
    });

    // The times and the heap are those of its sample file and script. All clients have one address, so that limit is off.
    public static PeerStore ZooKeeper(string classPath) => new("ZooKeeper", "zookeeper", (node, all) =>
    {
        var servers = all.Select(each => $"server.{each.Id}=127.0.0.1:{each.PeerPort}:{each.ElectionPort};127.0.0.1:{each.ClientPort}");
        node.Write("myid", $"{node.Id}");
        var settings = node.Write("zoo.cfg", $"""
            tickTime=2000
            initLimit=10
            syncLimit=5
            dataDir={node.Folder}
            maxClientCnxns=0
            admin.enableServer=false
            {string.Join('\n', servers)}
            """);
        return ["java", "-Xmx1000m", "-cp", classPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", settings];
    })
    { WarmUpSeconds = 60 };
}

internal sealed record PeerNode(int Id, string Folder)
{
    public int ClientPort { get; } = LoopbackPorts.Next();

    public int PeerPort { get; } = LoopbackPorts.Next();

    public int ElectionPort { get; } = LoopbackPorts.Next();

    /// <summary>Returns the path of the file.</summary>
    public string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        File.WriteAllText(path, text + "\n");
        return path;
    }
}
