using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Lutra.Tls;

namespace Lutra.Acceptance.Deployments;

[FullTier]
public sealed class ChartValuesTests : KubernetesTest
{
    private static readonly string[] ClientNames = ["localhost", "127.0.0.1", .. KubernetesCluster.SpellingsOf("lutra"), .. KubernetesCluster.SpellingsOf("lutra-2.lutra-peers")];

    [Fact]
    public async Task A_generated_certificate_covers_all_names_and_keeps_its_CA_when_one_is_added()
    {
        await InstallAsync("tls.mode=generated");
        await Cluster.HealthyAsync(3);
        await Cluster.ShellAsync(Manual.Commands("getting-started/install.md", "get secret lutra-auth"));
        await Cluster.HelmAsync("tls.extraNames={store.example}");
        await AssertReachableAsync(ClientNames, await Cluster.SecretAsync("lutra-auth", "password"));
        await Cluster.Client.ExecAsync("curl", "-fsS", "--cacert", "/home/ca.crt", "--resolve", "store.example:2379:127.0.0.1", "https://store.example:2379/version");
    }

    [Fact]
    public async Task Existing_secrets_work_without_a_Helm_release()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync($"{Manual.Commands("operating/kubernetes.md", "helm template")}\ncp lutra-certs/ca.crt .");
        await AssertReachableAsync([.. KubernetesCluster.SpellingsOf("lutra"), "lutra-2.lutra-peers.default.svc"], await Cluster.SecretAsync("lutra-auth", "password"));
    }

    [Fact]
    public async Task Commands_in_a_pod_can_log_in_if_the_password_file_ends_with_a_line_break()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync("echo secret > password; kubectl create secret generic mine --from-file=password");
        await Cluster.HelmAsync("replicas=1,auth.existingSecret=mine");
        await Cluster.HealthyAsync(1, "--user=root:secret");
        await Cluster.FirstPod.ExecAsync("lutra", "put", "name", "otter");
    }

    /// <summary>cert-manager does not run: the test issues what the Certificate requests.</summary>
    [Fact]
    public async Task The_certificate_requested_from_cert_manager_covers_all_names()
    {
        await Cluster.StartAsync();
        await DefineAsync("cert-manager.io", "Certificate", "certificates");
        await Cluster.HelmAsync("tls.mode=certManager,tls.issuerRef.name=issuer");
        var request = await SpecOfAsync("certificate");
        var usages = request["usages"]!.AsArray().GetValues<string>().ToArray();
        using var issuer = CertificateAuthority.Create((string)request["issuerRef"]!["name"]!, DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var (certificate, key) = issuer.Issue(
            (string)request["commonName"]!, [.. request["dnsNames"]!.AsArray().GetValues<string>(), .. request["ipAddresses"]!.AsArray().GetValues<string>()],
            usages.Contains("server auth"), usages.Contains("client auth"), DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var files = new Dictionary<string, string> { ["ca.crt"] = issuer.CertificatePem, ["tls.crt"] = certificate, ["tls.key"] = key };
        await Cluster.Api.CoreV1.CreateNamespacedSecretAsync(new() { Metadata = new() { Name = (string?)request["secretName"] }, StringData = files }, KubernetesCluster.Namespace);
        await File.WriteAllTextAsync(Path.Combine(Cluster.Home, "ca.crt"), issuer.CertificatePem);
        await AssertReachableAsync(ClientNames, await Cluster.SecretAsync("lutra-auth", "password"));
    }

    [Fact]
    public async Task TLS_authentication_and_client_certificates_can_be_enabled_later()
    {
        await InstallAsync("tls.mode=disabled,auth.enabled=false");
        await Cluster.HealthyAsync(3);
        await Cluster.Client.ExecAsync("lutra", "put", "name", "otter", "--endpoints=http://lutra:2379");

        await Cluster.HelmAsync("tls.mode=generated,tls.clientCertAuth=true,auth.enabled=true");
        await Cluster.HealthyAsync(3);
        await Cluster.ShellAsync(Manual.Commands("operating/kubernetes.md", "--client root"));
        string[] get = ["lutra", "get", "name", "--endpoints=https://lutra:2379", "--cacert=/home/lutra-certs/ca.crt"];
        Assert.Equal("otter", await Cluster.Client.ExecAsync([.. get, "--cert=/home/lutra-certs/root.crt", "--key=/home/lutra-certs/root.key"]));
        Assert.Contains("no certificate was sent", (await Cluster.Client.TryExecAsync(get)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limits_retention_placement_and_monitoring_take_effect()
    {
        Tools.Require("curl");
        await Cluster.StartAsync();
        await DefineAsync("monitoring.coreos.com", "PodMonitor", "podmonitors");
        await DefineAsync("monitoring.coreos.com", "PrometheusRule", "prometheusrules");
        await Cluster.ShellAsync("""
            helm install lutra deploy/helm/lutra -f - <<END
            memoryLimit: 300Mi
            quota: 8589934592
            retention: { mode: revision, keep: 10000000, size: 2Gi }
            spread: { zones: required, nodes: none }
            monitoring: { podMonitor: true, alerts: true, labels: { release: prometheus } }
            ipv6: true
            podSecurityContext: { runAsUser: 1000680000, runAsGroup: 0, fsGroup: 1000680000 }
            nodeSelector: { disk: ssd }
            extraArgs: [--log-format=json]
            END
            """);
        await Cluster.HealthyAsync(3);
        var pod = Cluster.Runner.Pods[0];
        var container = pod.Pod.Spec.Containers[0];
        Assert.StartsWith("{", pod.Log, StringComparison.Ordinal);
        Assert.Contains("--auto-compaction-retention=10000000", container.Args);
        Assert.Contains("--auto-compaction-size=2Gi", container.Args);
        Assert.Contains("--memory-limit=300Mi", container.Args);
        Assert.Equal("ssd", pod.Pod.Spec.NodeSelector["disk"]);
        Assert.True(pod.Pod.Spec.TopologySpreadConstraints is [{ TopologyKey: "topology.kubernetes.io/zone", WhenUnsatisfiable: "DoNotSchedule" }]);

        var monitor = await SpecOfAsync("podmonitor");
        Assert.All(monitor["selector"]!["matchLabels"]!.AsObject(), label => Assert.Equal((string?)label.Value, pod.Pod.GetLabel(label.Key)));
        var endpoint = monitor["podMetricsEndpoints"]![0]!;
        var metrics = await Cluster.Client.ExecAsync("curl", "-fsS", $"http://[::1]:{container.Ports.Single(port => port.Name == (string?)endpoint["port"]).ContainerPort}{endpoint["path"]}");
        Assert.Contains("etcd_server_quota_backend_bytes 8589934592", metrics, StringComparison.Ordinal);
        Assert.NotEmpty((await SpecOfAsync("prometheusrule"))["groups"]![0]!["rules"]!.AsArray());
    }

    /// <summary>.NET, Go and curl each have their own rules for the names in a certificate.</summary>
    private async Task AssertReachableAsync(string[] hosts, string password)
    {
        Tools.Require("etcdctl");
        Tools.Require("curl");
        await Cluster.HealthyAsync(3);
        foreach (var host in hosts)
        {
            string[] options = [$"--endpoints=https://{host}:2379", "--cacert=/home/ca.crt", $"--user=root:{password}"];
            await Cluster.Client.ExecAsync(["lutra", "put", "host", host, .. options]);
            Assert.Equal(host, await Cluster.Client.ExecAsync(["etcdctl", "get", "host", "--print-value-only", "--dial-timeout=60s", "--command-timeout=60s", .. options]));
            await Cluster.Client.ExecAsync("curl", "-fsS", "--cacert", "/home/ca.crt", "-u", $"root:{password}", $"https://{host}:2379/key/host");
        }

        // This connects to the addresses that the members advertise.
        await Cluster.FirstPod.ExecAsync("lutra", "status");
    }

    private async Task<JsonNode> SpecOfAsync(string kind) => JsonNode.Parse(await Cluster.ShellAsync($"kubectl get {kind} lutra -o json"))!["spec"]!;

    /// <summary>Defines a custom resource without a schema.</summary>
    private async Task DefineAsync(string group, string kind, string plural)
    {
        await Cluster.Api.ApiextensionsV1.CreateCustomResourceDefinitionAsync(new()
        {
            Metadata = new() { Name = $"{plural}.{group}" },
            Spec = new()
            {
                Group = group,
                Scope = "Namespaced",
                Names = new() { Kind = kind, Plural = plural },
                Versions = [new() { Name = "v1", Served = true, Storage = true, Schema = new() { OpenAPIV3Schema = new() { Type = "object", XKubernetesPreserveUnknownFields = true } } }],
            },
        });
        await Cluster.UntilAsync(async () => (await Cluster.ShellAsync("kubectl api-resources -o name")).Contains($"{plural}.{group}", StringComparison.Ordinal));
    }
}
