using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Lutra.Acceptance.Clients;
using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.Issuers;

/// <summary>Follows docs/operating/workloads.md with the identities that kube-apiserver and Vault issue.</summary>
[FullTier]
public sealed class RealIssuerTests : IDisposable
{
    private const string Role = "roles: [{name: shop, permissions: [{kind: readwrite, prefix: shop/}]}]";
    private const string Root = "--user=root:secret";

    private readonly ProcessFolder folder = new();
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";

    // Vault also takes the next port.
    private readonly HttpClient vault = new() { BaseAddress = new Uri($"http://127.0.0.1:{LoopbackPorts.NextRange(2)}/v1/") };

    public RealIssuerTests()
    {
        using var ca = CertificateAuthority.Create("test", DateTimeOffset.UtcNow, TimeSpan.FromDays(365));
        var (certificate, key) = ca.Issue("node", ["127.0.0.1"], true, false, DateTimeOffset.UtcNow, TimeSpan.FromDays(300));
        Write("ca.crt", ca.CertificatePem);
        Write("node.crt", certificate);
        Write("node.key", key);
    }

    private string[] Server => [$"--endpoints=https://{address}", $"--cacert={In("ca.crt")}"];

    private string Token => $"--token-file={In("workload")}";

    public void Dispose()
    {
        vault.Dispose();
        folder.Dispose();
    }

    [LoopbackOnlyFact]
    public async Task A_service_account_reads_one_prefix_until_its_binding_is_emptied()
    {
        Tools.Require(KubernetesServer.Program);
        Tools.Require("etcdctl");
        var store = $"127.0.0.1:{LoopbackPorts.Next()}";
        folder.Add(LutraProcess.Start("serve", $"--dir={In("store")}", $"--addr={store}"));
        using var kubernetes = KubernetesServer.Start(folder.Path, [new Uri($"http://{store}")], "--authorization-mode=RBAC");
        var node = await ServeAsync();
        await kubernetes.ReadyAsync();
        var api = kubernetes.Client.CoreV1;
        await api.CreateNamespaceAsync(new() { Metadata = new() { Name = "shop" } });
        var token = await AccountAsync("web", "lutra");
        Write("workload", token);
        Write("token", await AccountAsync("lutra", "https://localhost"));

        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "docs/operating/workloads.md"));
        var examples = page.Split("```yaml").Select(text => text.Split("```")[0]).ToArray();
        await api.CreateNamespacedPodAsync(KubernetesYaml.Deserialize<V1Pod>(examples[2], strict: true), "shop");
        var access = examples[1]
            .Replace("kubernetes.default.svc.cluster.local", "localhost", StringComparison.Ordinal)
            .Replace("kubernetes.default.svc", kubernetes.Client.BaseUri.Authority, StringComparison.Ordinal)
            .Replace("/var/run/secrets/kubernetes.io/serviceaccount", folder.Path, StringComparison.Ordinal)
            .Replace("ca.crt", "apiserver.crt", StringComparison.Ordinal);
        await ApplyAsync(access);
        await ExpectAsync("otter", "get", "shop/a", Token);
        await ExpectAsync("may not read", "get", "other", Token);
        await ExpectAsync("may not write", "put", "shop/a", "1", Token);
        await ExpectAsync("audience lutra", "get", "shop/a", $"--token-file={In("token")}");
        Assert.Equal("shop/a\notter", await LutraProcess.SucceedAsync(["etcdctl", .. Server, $"--user=web:{token}", "get", "shop/a"]));

        var watch = Start("watch", "--prefix", "shop/", "--revision=1", Token);
        await watch.UntilOutputAsync("otter");
        await ApplyAsync(access.Replace("[shop-reader]", "[]", StringComparison.Ordinal));
        await watch.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.NotEqual(0, (await LutraProcess.RunAsync(["get", "shop/a", Token, .. Server])).ExitCode);
        Assert.DoesNotContain(token, node.Output, StringComparison.Ordinal);

        async Task<string> AccountAsync(string name, string audience)
        {
            await api.CreateNamespacedServiceAccountAsync(new() { Metadata = new() { Name = name } }, "shop");
            var request = new Authenticationv1TokenRequest { Spec = new() { Audiences = [audience] } };
            return (await api.CreateNamespacedServiceAccountTokenAsync(request, name, "shop")).Status.Token;
        }
    }

    [LoopbackOnlyFact]
    public async Task A_watch_and_a_lock_outlast_Vaults_tokens_and_keys_and_a_node_starts_without_Vault()
    {
        var (issuer, node) = (await StartVaultAsync(), await ServeAsync());
        await VaultAsync("identity/oidc/key/k", new { allowed_client_ids = "*" });
        foreach (var ttl in new[] { "30s", "1h" })
            await VaultAsync($"identity/oidc/role/{ttl}", new { key = "k", ttl, client_id = "lutra", template = """{"teams":["shop"]}""" });
        await VaultAsync("sys/policy/job", new { policy = """path "identity/*" { capabilities = ["read", "update"] }""" });
        await VaultAsync("auth/token/roles/job", new { allowed_entity_aliases = "job", allowed_policies = "job" });
        var job = (await VaultAsync("auth/token/create/job", new { entity_alias = "job" }))!["auth"]!;
        vault.DefaultRequestHeaders.Authorization = new("Bearer", (string?)job["client_token"]);
        await ApplyAsync($$"""
            {{Role}}
            issuers: [{name: vault, url: "{{vault.BaseAddress}}identity/oidc", audience: lutra, groups_claim: teams}]
            bindings: [{issuer: vault, group: shop, roles: [shop]}]
            """);

        var first = Write("first", await RenewAsync("30s"));
        var watch = Start("watch", "shop/a", "--revision=1", Token);
        var holder = Start("lock", "shop/lock", Token, "--", "sh", "-c", "echo holding; cat");
        await holder.UntilOutputAsync("holding");
        var waiter = Start("lock", "shop/lock", Token, "--", "echo", "my-turn");
        await watch.UntilOutputAsync("otter");
        await UntilAsync("2", "keys", "--prefix", "shop/lock/", "--count", Root);

        // Vault publishes the next key in advance, so only the second rotation brings an unknown one.
        await VaultAsync("identity/oidc/key/k/rotate", new { });
        await VaultAsync("identity/oidc/key/k/rotate", new { });
        await RenewAsync("1h");
        await UntilAsync("it expired", "get", "shop/a", $"--token-file={first}");
        await RunAsync("put", "shop/a", "renewed", Token);
        await watch.UntilOutputAsync("renewed");
        Assert.False(holder.HasExited || waiter.HasExited, folder.Story);
        holder.EndInput();
        await waiter.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.Contains("my-turn", waiter.Output, StringComparison.Ordinal);
        await ExpectAsync($"vault:{job["entity_id"]}", "history", "shop/a", Root);

        issuer.Kill();
        node.Kill();
        node = await ServeAsync();
        await ExpectAsync("otter", "get", "shop/a", Token);
        await UntilAsync("issuer_keys", "doctor", "-o", "json", Root);
        await node.UntilOutputAsync("cannot refresh the keys of the issuer vault");

        async Task<string> RenewAsync(string ttl)
        {
            var token = (string)JsonNode.Parse(await vault.GetStringAsync($"identity/oidc/token/{ttl}"))!["data"]!["token"]!;
            Write("workload", token);
            return token;
        }
    }

    [LoopbackOnlyFact]
    public async Task A_SPIFFE_certificate_has_the_roles_of_its_URI_and_not_of_its_common_name()
    {
        await StartVaultAsync();
        await VaultAsync("sys/mounts/pki", new { type = "pki" });
        var ca = (await VaultAsync("pki/root/generate/internal", new { common_name = "mesh", ttl = "24h" }))!["data"]!;
        await VaultAsync("pki/roles/svid", new { allow_any_name = true, allowed_uri_sans = "spiffe://*", require_cn = false, ttl = "1h" });
        await ServeAsync($"--trusted-ca-file={Write("mesh.crt", (string)ca["certificate"]!)}");
        await ApplyAsync($$"""
            {{Role}}
            issuers: [{name: mesh, url: "spiffe://example.org"}]
            bindings: [{issuer: mesh, subject_prefix: "spiffe://example.org/ns/shop/", roles: [shop]}]
            """);

        await RunAsync(["put", "shop/a", "1", .. await SvidAsync("spiffe://example.org/ns/shop/web", "")]);
        await ExpectAsync("mesh:spiffe://example.org/ns/shop/web", "history", "shop/a", Root);
        await ExpectAsync("may not read", ["get", "b", "--transport=rest", .. await SvidAsync("spiffe://example.org/ns/shop/web", "root")]);
        await ExpectAsync("no credentials", ["get", "shop/a", .. await SvidAsync("spiffe://example.org.test/ns/shop/web", "")]);

        async Task<string[]> SvidAsync(string id, string name)
        {
            var svid = (await VaultAsync("pki/issue/svid", new { uri_sans = id, common_name = name }))!["data"]!;
            return ["--cert", Write("svid.crt", (string)svid["certificate"]!), "--key", Write("svid.key", (string)svid["private_key"]!)];
        }
    }

    private string In(string name) => Path.Combine(folder.Path, name);

    private string Write(string name, string text)
    {
        File.WriteAllText(In(name), text);
        return In(name);
    }

    private async Task<LutraProcess> ServeAsync(params string[] flags)
    {
        var node = folder.Add(LutraProcess.Start(
        [
            "serve", $"--dir={In("data")}", $"--addr={address}", $"--cert-file={In("node.crt")}", $"--key-file={In("node.key")}",
            "--initial-root-password=secret", "--bcrypt-cost=4", .. flags,
        ]));
        await node.UntilOutputAsync("Listening");
        await RunAsync("put", "shop/a", "otter", Root);
        return node;
    }

    private LutraProcess Start(params string[] words) => folder.Add(LutraProcess.Start([words[0], .. Server, .. words[1..]]));

    private Task<string> RunAsync(params string[] words) =>
        LutraProcess.SucceedAsync([.. LutraProcess.Program, .. words, .. Server, "--timeout=60"]);

    private Task<string> ApplyAsync(string access) => RunAsync("auth", "apply", Write("access.yaml", access), "--yes", Root);

    private async Task ExpectAsync(string expected, params string[] words)
    {
        var output = await LutraProcess.LineAsync([.. words, .. Server, "--timeout=60"]);
        Assert.True(output.Contains(expected, StringComparison.Ordinal), $"Expected '{expected}' in {output}\n{folder.Story}");
    }

    private Task UntilAsync(string expected, params string[] words) =>
        Poll.UntilAsync(async () => (await LutraProcess.LineAsync([.. words, .. Server])).Contains(expected, StringComparison.Ordinal));

    private async Task<LutraProcess> StartVaultAsync()
    {
        Tools.Require("vault");
        var server = folder.Add(LutraProcess.Run(
        [
            "vault", "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=root",
            $"-dev-listen-address={vault.BaseAddress!.Authority}",
        ]));
        await server.UntilOutputAsync("Root Token:");
        vault.DefaultRequestHeaders.Authorization = new("Bearer", "root");
        return server;
    }

    private async Task<JsonNode?> VaultAsync(string path, object body)
    {
        using var response = await vault.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text.Length == 0 ? null : JsonNode.Parse(text);
    }
}
