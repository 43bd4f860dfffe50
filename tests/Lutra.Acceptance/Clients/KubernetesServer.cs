using System.Diagnostics;
using System.Security.Cryptography;
using k8s;

namespace Lutra.Acceptance.Clients;

/// <summary>kube-apiserver at a free port, with everything that it needs except its store.</summary>
internal sealed class KubernetesServer : IDisposable
{
    public const string Program = "kube-apiserver";

    private const string Token = "otter";

    private readonly Process process;
    private readonly ProcessOutput output;

    private KubernetesServer(int port, Process process)
    {
        this.process = process;
        output = new ProcessOutput(process);
        Client = new Kubernetes(new KubernetesClientConfiguration { Host = $"https://127.0.0.1:{port}", AccessToken = Token, SkipTlsVerify = true });
    }

    public Kubernetes Client { get; }

    public string Kubeconfig => $$"""
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{ name: test, context: { cluster: test, user: admin } }]
        clusters: [{ name: test, cluster: { server: "{{Client.BaseUri}}", insecure-skip-tls-verify: true } }]
        users: [{ name: admin, user: { token: {{Token}} } }]
        """;

    public static KubernetesServer Start(string folder, IEnumerable<Uri> stores, params string[] flags)
    {
        var (key, publicKey, tokens) = (Path.Combine(folder, "key.pem"), Path.Combine(folder, "public.pem"), Path.Combine(folder, "tokens.csv"));
        if (!File.Exists(key))
        {
            using var rsa = RSA.Create(2048);
            File.WriteAllText(key, rsa.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(publicKey, rsa.ExportSubjectPublicKeyInfoPem());
            File.WriteAllText(tokens, $"{Token},admin,admin,system:masters\n");
        }

        var port = LoopbackPorts.Next();
        var start = new ProcessStartInfo(
            Program,
            [
                $"--etcd-servers={string.Join(',', stores)}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", $"--secure-port={port}",
                "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", $"--cert-dir={folder}", $"--token-auth-file={tokens}",
                "--service-account-issuer=https://localhost", $"--service-account-key-file={publicKey}", $"--service-account-signing-key-file={key}",
                .. flags,
            ])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        return new KubernetesServer(port, Process.Start(start)!);
    }

    /// <summary>Waits until its health checks pass: the store answers and the caches are filled.</summary>
    public async Task ReadyAsync()
    {
        using var http = new HttpClient(new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true }) { BaseAddress = Client.BaseUri };
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        await UntilAsync(
            async () =>
            {
                using var answer = await http.GetAsync("readyz");
                return answer.IsSuccessStatusCode;
            },
            "ready");
    }

    /// <summary>Repeats a request until it succeeds. It may fail meanwhile, for example when its node was lost.</summary>
    public async Task UntilAsync(Func<Task<bool>> holds, string what)
    {
        var started = Stopwatch.GetTimestamp();
        Exception? last = null;
        while (!process.HasExited && Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(180))
        {
            try
            {
                if (await holds())
                    return;
            }
            catch (Exception notYet) when (notYet is HttpRequestException or k8s.Autorest.HttpOperationException)
            {
                last = notYet;
            }

            await Task.Delay(50);
        }

        Assert.Fail($"Not {what}: {last}\n{output.Text(linesMax: 30)}");
    }

    public void Dispose()
    {
        if (!process.HasExited)
            process.Kill();
        process.WaitForExit();
        process.Dispose();
        Client.Dispose();
    }
}
