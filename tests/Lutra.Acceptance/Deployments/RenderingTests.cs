using k8s;
using k8s.Models;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Deployments;

/// <summary>The chart without a cluster.</summary>
public sealed class RenderingTests
{
    private static readonly string Deploy = Path.Combine(Repository.Root(), "deploy");

    [Fact]
    public void The_manifest_is_current_and_has_no_secret()
    {
        var path = $"{Deploy}/kubernetes/lutra.yaml";
        var rendered = "# Three nodes with TLS. Do not apply it as it is: name your own image, and create the certificates first\n"
            + "# (docs/getting-started/install.md). Rendered from deploy/helm (CONTRIBUTING.md).\n"
            + Render($"--values={Deploy}/helm/manifest-values.yaml");
        if (Environment.GetEnvironmentVariable("LUTRA_REWRITE") == "1")
            File.WriteAllText(path, rendered);
        Assert.Equal(rendered, File.ReadAllText(path));
        Assert.Empty(KubernetesYaml.LoadAllFromString(rendered, strict: true).OfType<V1Secret>());
        Assert.Contains($"\nversion: {LutraVersion.Text}\nappVersion: {LutraVersion.Text}\n", File.ReadAllText($"{Deploy}/helm/lutra/Chart.yaml"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 30)]
    public void Pods_run_on_any_processor_and_pace_a_rollout_themselves(int replicas, int delaySeconds)
    {
        var set = KubernetesYaml.LoadAllFromString(Render($"--set=replicas={replicas}")).OfType<V1StatefulSet>().Single().Spec;
        Assert.Equal(delaySeconds, set.Template.Spec.Containers[0].ReadinessProbe.InitialDelaySeconds);
        Assert.Equal(["kubernetes.io/os"], set.Template.Spec.NodeSelector.Keys);

        // The API server adds both, and Argo CD would report the difference forever.
        Assert.True(set.VolumeClaimTemplates is [{ ApiVersion: "v1", Kind: "PersistentVolumeClaim" }]);
    }

    [Theory]
    [InlineData("image.tag=next", "Never")]
    [InlineData("image.repository=registry.example.org/lutra", "IfNotPresent")]
    [InlineData("image.pullPolicy=Always", "Always")]
    public void An_image_with_the_default_name_is_not_pulled_unless_the_user_says_so(string value, string policy)
    {
        var lines = Render($"--set={value},auth.prune=true,auth.accounts.roles[0].name=a").Split('\n').Select(line => line.Trim());
        Assert.Equal(
            [$"imagePullPolicy: {policy}", $"imagePullPolicy: {policy}"],
            lines.Where(line => line.StartsWith("imagePullPolicy:", StringComparison.Ordinal)));
    }

    [Fact]
    public void With_a_generated_certificate_commands_in_a_pod_need_no_DNS() =>
        Assert.Contains("LUTRA_ENDPOINTS, value: \"https://localhost:2379\"", Render("--set=tls.mode=generated"), StringComparison.Ordinal);

    [Fact]
    public void Pods_do_not_name_the_namespace_of_the_release()
    {
        var set = KubernetesYaml.LoadAllFromString(Render("--namespace=original")).OfType<V1StatefulSet>().Single();
        Assert.DoesNotContain("original", KubernetesYaml.Serialize(set.Spec.Template), StringComparison.Ordinal);
    }

    [Fact]
    public void Pods_read_the_acceptance_of_older_copies_from_the_state()
    {
        var objects = KubernetesYaml.LoadAllFromString(Render("--set=acceptOlderCopy=true"));
        var source = objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers[0].Env
            .Single(variable => variable.Name == "LUTRA_ACCEPT_OLDER_COPY").ValueFrom.ConfigMapKeyRef;
        Assert.Equal("true", objects.OfType<V1ConfigMap>().Single(map => map.Name() == source.Name).Data[source.Key]);
    }

    [Fact]
    public void OpenShift_assigns_the_user_and_groups()
    {
        var set = KubernetesYaml.LoadAllFromString(Render("--api-versions=security.openshift.io/v1")).OfType<V1StatefulSet>().Single();
        Assert.True(set.Spec.Template.Spec.SecurityContext is { RunAsNonRoot: true, RunAsUser: null, RunAsGroup: null, FsGroup: null });
    }

    [Fact]
    public void Backup_values_become_variables_and_volumes()
    {
        var pod = KubernetesYaml.LoadAllFromString(Render(
            "--set=backup.destination=s3://b/p,backup.retention=30d,backup.verifyInterval=1d,backup.keySecret=key,serviceAccountName=role,"
            + "backup.s3.endpoint=https://minio:9000,backup.s3.region=auto,backup.s3.credentialsSecret=keys,backup.s3.caSecret=ca"), strict: true).OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        Assert.Equal(
            [
                "AWS_CA_BUNDLE=/backup-ca/ca.crt", "AWS_ENDPOINT_URL_S3=https://minio:9000", "AWS_REGION=auto", "LUTRA_BACKUP_KEY_FILE=/backup-key/key", "LUTRA_BACKUP_RETENTION=30d",
                "LUTRA_BACKUP_TO=s3://b/p", "LUTRA_BACKUP_VERIFY_INTERVAL=1d", "AWS_ACCESS_KEY_ID=keys", "AWS_SECRET_ACCESS_KEY=keys",
            ],
            pod.Containers[0].Env.SkipWhile(variable => variable.Name != "AWS_CA_BUNDLE").Select(variable => $"{variable.Name}={variable.Value ?? variable.ValueFrom.SecretKeyRef.Name}"));
        Assert.Equal(
            ["/backup-ca ca", "/backup-key key"],
            pod.Containers[0].VolumeMounts.Where(mount => mount.Name.StartsWith("backup", StringComparison.Ordinal))
                .Select(mount => $"{mount.MountPath} {pod.Volumes.Single(volume => volume.Name == mount.Name).Secret.SecretName}"));
        Assert.Equal("role", pod.ServiceAccountName);
    }

    [Fact]
    public void Follow_values_become_options_and_volumes()
    {
        var manifests = Render(
            "--set=auth.enabled=false,follow.endpoints={a:1,b:2},follow.userSecret=u,follow.caSecret=c,follow.certSecret=k");
        var pod = KubernetesYaml.LoadAllFromString(manifests, strict: true).OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        Assert.Equal(
            [
                "--follow=a:1,b:2", "--follow-user-file=/follow-user/user", "--follow-cacert=/follow-ca/ca.crt",
                "--follow-cert=/follow-cert/tls.crt", "--follow-key=/follow-cert/tls.key",
            ],
            pod.Containers[0].Args.Where(argument => argument.StartsWith("--follow", StringComparison.Ordinal)));
        Assert.Equal(
            ["/follow-ca c", "/follow-cert k", "/follow-user u"],
            pod.Containers[0].VolumeMounts.Where(mount => mount.Name.StartsWith("follow", StringComparison.Ordinal))
                .Select(mount => $"{mount.MountPath} {pod.Volumes.Single(volume => volume.Name == mount.Name).Secret.SecretName}"));
    }

    [Fact]
    public void Accounts_are_applied_by_a_job_that_no_service_selects()
    {
        var manifests = Render("--set=auth.prune=true,auth.accounts.issuers[0].token_file=/var/run/secrets/kubernetes.io/token");
        var objects = KubernetesYaml.LoadAllFromString(manifests, strict: true);
        var (job, nodes) = (objects.OfType<V1Job>().Single().Spec.Template, objects.OfType<V1StatefulSet>().Single().Spec);
        var file = objects.OfType<V1Secret>().Single(secret => secret.Name() == job.Spec.Volumes[0].Projected.Sources[0].Secret.Name);
        Assert.Contains($"/accounts/{file.Data.Keys.Single()}", job.Spec.Containers[0].Args);
        Assert.Contains("--prune=true", job.Spec.Containers[0].Args);
        Assert.Empty(job.Metadata.Labels.Intersect(nodes.Selector.MatchLabels));
        Assert.True(nodes.Template.Spec.AutomountServiceAccountToken);
    }

    [Theory]
    [InlineData("auth.prune=true", "need auth.accounts")]
    [InlineData("auth.enabled=false,auth.accounts.roles[0].name=r", "needs auth.enabled")]
    [InlineData("follow.endpoints={a:1}", "needs auth.enabled=false")]
    [InlineData("follow.userSecret=u", "need follow.endpoints")]
    [InlineData("backup.retention=7d", "need backup.destination")]
    [InlineData("backup.destination=s3://b,backup.retention=7", "retention")]
    [InlineData("backup.destination=/backup", "backup.existingClaim must")]
    [InlineData("backup.destination=s3://b,backup.existingClaim=mine", "backup.existingClaim must")]
    [InlineData("backup.destination=/data/backup,backup.existingClaim=mine", "another volume")]
    [InlineData("backup.destination=s3://b,backup.setOwner=true", "backup.setOwner needs")]
    [InlineData("backup.s3.region=auto", "begins with s3://")]
    [InlineData("replicaCount=5", "replicaCount")]
    [InlineData("replicas=2", "replicas")]
    [InlineData("memoryLimit=lots", "memoryLimit")]
    [InlineData("fullnameOverride=a.b", "Set fullnameOverride")]
    [InlineData("tls.mode=secret", "tls.existingSecret must")]
    [InlineData("tls.existingSecret=mine", "tls.existingSecret must")]
    [InlineData("tls.mode=certManager", "tls.issuerRef.name must")]
    [InlineData("tls.mode=disabled,tls.clientCertAuth=true", "needs TLS")]
    [InlineData("auth.enabled=false,auth.existingSecret=mine", "needs auth.enabled")]
    [InlineData("retention.mode=revision", "must be a number")]
    public void Invalid_or_ineffective_values_are_refused(string values, string message)
    {
        Tools.Require("helm");
        var (exitCode, output) = Tool.Run("helm", "template", "lutra", $"{Deploy}/helm/lutra", $"--set={values}");
        Assert.NotEqual(0, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replicas=3", "retention=30d size=1024MiB")]
    [InlineData("persistence.size=1.5Ti", "retention=30d size=157286MiB")]
    [InlineData("quota=2Gi", "retention=30d size=512MiB")]
    [InlineData("retention.size=0", "retention=30d size=0")]
    [InlineData("retention.keep=0", "retention=0")]
    [InlineData("retention.keep=90d", "retention=90d")]
    public void The_history_gets_a_size_unless_its_retention_was_chosen(string values, string expected)
    {
        Tools.Require("helm");
        var (_, output) = Tool.Run("helm", "template", "lutra", $"{Deploy}/helm/lutra", $"--set={values}");
        var limits = output.Split('\n').Select(line => line.Split("- --auto-compaction-")).Where(parts => parts.Length == 2).Skip(1);
        Assert.Equal(expected, string.Join(' ', limits.Select(parts => parts[1].Trim())));
    }

    /// <summary>Drops Helm's log, and empty lines, which differ between its versions.</summary>
    private static string Render(string option)
    {
        Tools.Require("helm");
        var (exitCode, output) = Tool.Run("sh", "-c", "helm template lutra \"$@\" 2>/dev/null || helm template lutra \"$@\"", "sh", $"{Deploy}/helm/lutra", option);
        Assert.True(exitCode == 0, output);
        return string.Concat(output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line + "\n"));
    }
}
