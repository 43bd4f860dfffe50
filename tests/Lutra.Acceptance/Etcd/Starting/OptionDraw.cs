namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>Random options for a cluster of one node, each as NAME=VALUE. Nothing listens or connects beyond loopback.</summary>
internal sealed class OptionDraw
{
    // The values that etcd takes, separated by |. An empty one is what a template prints.
    private static readonly string[] valid =
    [
        "wal-dir=", "discovery-srv=", "log-level=INFO|debug|warn|Error|", "log-format=json|console", "logger=zap",
        "log-outputs=stdout,stderr|stderr,etcd.log|default", "watch-progress-notify-interval=0s|1ms|5s",
        "grpc-keepalive-interval=0s|10ms|1h", "grpc-keepalive-timeout=0s|10ms|1m", "grpc-keepalive-min-time=0s|1s",
        "auto-compaction-retention=0|0s|0h|8|500ms|30m|",
        "auto-compaction-mode=periodic|revision", "quota-backend-bytes=0|-1|8589934592", "snapshot-count=0|10000", "max-wals=0|5",
        "max-learners=1|3", "auth-token-ttl=0|60", "bcrypt-cost=0|4|99", "auth-token=simple|", "cors=*|http://localhost:1",
        "host-whitelist=*|localhost,127.0.0.1,127.0.0.2,http://odd:1", "metrics=basic|extensive", "enable-pprof=true|false",
        "feature-gates=InitialCorruptCheck=true|FastLeaseKeepAlive=false|PriorityRequest=true|AllBeta=true|",
        "heartbeat-interval=1|50|200", "pre-vote=true|false", "strict-reconfig-check=false", "socket-reuse-address=true",
        "tls-min-version=TLS1.2|", "tls-max-version=TLS1.3|", "cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "max-txn-ops=64|10000", "max-request-bytes=1048576|10485760", "backend-batch-interval=0s|10ms", "corrupt-check-time=0s|1h",
        $"initial-cluster-token=t||{new string('t', 100)}", "initial-cluster-state=new", "unsafe-no-fsync=true",
    ];

    private static readonly string[] invalid =
    [
        "heartbeat-interval=0|500", "election-timeout=0", "auto-compaction-mode=weekly", "auto-compaction-retention=soon", "log-level=loud",
        "feature-gates=Nonsense=true", "tls-min-version=TLS1.0", "cipher-suites=NONSENSE", "initial-cluster-state=old",
        "initial-cluster=other=http://127.0.0.1:1", "listen-metrics-urls=127.0.0.1:1|http://name.invalid:1", "auth-token=nonsense",
    ];

    private readonly Random random;
    private readonly Dictionary<string, string> options = [];

    public OptionDraw(int seed)
    {
        random = new Random(seed);
        Form = (SettingsForm)(seed % 3);
        var (clientTls, peerTls) = (DrawCertificates(""), DrawCertificates("peer-"));
        (Clients, Peers) = (Urls(random.Next(1, 4), clientTls), Urls(random.Next(1, 3), peerTls));
        Metrics = Urls(random.Next(3), clientTls);
        if (clientTls && Clients[0].StartsWith("https", StringComparison.Ordinal) && random.Next(4) == 0)
            Clients = [.. Clients, Clients[0].Replace("https", "http", StringComparison.Ordinal)];

        var name = Pick("infra1|0|007|10.0.0.1:2380|node_a.example|-x|né");
        options["name"] = name;

        // With a file, etcd 3.4 has no gateway by default.
        options["enable-grpc-gateway"] = "true";
        options["listen-client-urls"] = string.Join(',', Clients);
        options["listen-peer-urls"] = string.Join(',', Peers);
        options["listen-metrics-urls"] = string.Join(',', Metrics);
        options["advertise-client-urls"] = string.Join(',', random.Next(3) == 0 ? Urls(2, canUseTls: true) : Clients);
        var advertised = Peers[..random.Next(1, Peers.Length + 1)];
        options["initial-advertise-peer-urls"] = string.Join(',', advertised);
        if (random.Next(3) > 0)
            options["initial-cluster"] = string.Join(',', advertised.Select(url => $"{name}={url}"));
        foreach (var choices in valid.Where(_ => random.Next(4) == 0))
            Set(choices);
        if (random.Next(8) == 0 && invalid[random.Next(invalid.Length)] is var mistake && ReferenceEtcd.Knows(mistake))
            Set(mistake);
        if (Form == SettingsForm.File)
        {
            options["no-such-option"] = "1";

            // With a file, etcd 3.5 has no default mode, and does not start with a retention alone.
            options.TryAdd("auto-compaction-mode", "periodic");
        }

        First = [.. options.Select(option => $"{option.Key}={option.Value}")];

        options.Remove(Pick("initial-cluster|initial-advertise-peer-urls|initial-cluster-token"));
        Set(Pick("initial-cluster-state=existing|initial-cluster-token=other|initial-cluster=gone=http://127.0.0.1:1|name=renamed"));
        if (random.Next(2) == 0)
            options["initial-advertise-peer-urls"] = Urls(1, canUseTls: true)[0];
        Restart = [.. options.Select(option => $"{option.Key}={option.Value}")];
    }

    public SettingsForm Form { get; }

    /// <summary>The options of the first start, without a data directory.</summary>
    public string[] First { get; }

    /// <summary>Those of the second start, whose initial options are missing or wrong.</summary>
    public string[] Restart { get; }

    public string[] Clients { get; }

    public string[] Peers { get; }

    public string[] Metrics { get; }

    /// <returns>Whether there is a certificate.</returns>
    private bool DrawCertificates(string prefix)
    {
        var kind = random.Next(6);
        if (kind == 1)
            options[$"{prefix}auto-tls"] = "true";
        if (kind == 1 || (kind == 0 && random.Next(2) == 0))
            return kind == 1;
        options[$"{prefix}cert-file"] = kind == 0 ? "" : "node.crt";
        options[$"{prefix}key-file"] = kind == 0 ? "" : "node.key";
        options[$"{prefix}trusted-ca-file"] = kind > 2 ? "ca.crt" : "";
        if (kind > 3)
            options[$"{prefix}client-cert-auth"] = Pick("true|false");
        return kind > 0;
    }

    private string[] Urls(int count, bool canUseTls) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
            $"{(canUseTls && random.Next(3) > 0 ? "https" : "http")}://{Pick("127.0.0.1|127.0.0.2|localhost")}:{LoopbackPorts.Next()}"),
    ];

    private void Set(string choices)
    {
        var parts = choices.Split('=', 2);
        options[parts[0]] = Pick(parts[1]);
    }

    private string Pick(string choices) => random.GetItems(choices.Split('|'), 1)[0];
}
