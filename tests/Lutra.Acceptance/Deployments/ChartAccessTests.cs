namespace Lutra.Acceptance.Deployments;

[FullTier]
public sealed class ChartAccessTests : KubernetesTest
{
    /// <summary>Pods cannot reach this API server, so they get its keys as a file.</summary>
    [Fact]
    public async Task The_values_give_and_take_access_and_the_logs_of_the_pods_record_it()
    {
        await Cluster.StartAsync();
        await Cluster.ShellAsync("""
            kubectl create secret generic issuer --from-literal=keys="$(kubectl get --raw /openid/v1/jwks)"
            kubectl create secret generic passwords --from-literal=alice=secret
            kubectl create token default --audience lutra > token
            helm install lutra deploy/helm/lutra -f - <<END
            accessLog: { enabled: true, prefixes: [shop/] }
            extraVolumes: [{ name: issuer, secret: { secretName: issuer } }]
            extraVolumeMounts: [{ name: issuer, mountPath: /issuer }]
            minReadySeconds: 0
            auth:
              prune: true
              passwordsSecret: passwords
              accounts:
                roles: [{ name: shop, permissions: [{ kind: readwrite, prefix: shop/ }] }]
                users: [{ name: alice, password_file: alice, roles: [shop] }]
                issuers: [{ name: k8s, url: "https://localhost", audience: lutra, keys_file: /issuer/keys }]
                bindings: [{ issuer: k8s, subject: "system:serviceaccount:default:default", roles: [shop] }]
            END
            """);
        await Cluster.HealthyAsync(3);
        await File.WriteAllTextAsync(Path.Combine(Cluster.Home, "ca.crt"), await Cluster.SecretAsync("lutra-ca", "ca.crt"));
        string[] server = ["--endpoints=https://lutra.default.svc:2379", "--cacert=/home/ca.crt"];
        string[] get = ["lutra", "get", "shop/a", "--token-file=/home/token", .. server];
        await Cluster.Client.ExecAsync(["lutra", "put", "shop/a", "otter", "--user=alice:secret", .. server]);
        Assert.Equal("otter", await Cluster.Client.ExecAsync(get));
        await LoggedAsync("\"user\":\"k8s:system:serviceaccount:default:default\"");

        const string upgrade = "helm upgrade lutra deploy/helm/lutra --reuse-values --set-json";
        await Cluster.ShellAsync($"{upgrade} 'auth.accounts.bindings=[]'");
        Assert.Contains("No binding", (await Cluster.Client.TryExecAsync(get)).Output, StringComparison.Ordinal);
        await LoggedAsync("Audit: refused user \"k8s:system:serviceaccount:default:default\"");

        await Cluster.ShellAsync($"! {upgrade} 'auth.accounts.roles=[]'");
        await LoggedAsync("The role shop of alice would not exist");
    }

    private Task LoggedAsync(string text) => Cluster.UntilAsync(() => Cluster.Runner.Logs.Contains(text, StringComparison.Ordinal));
}
