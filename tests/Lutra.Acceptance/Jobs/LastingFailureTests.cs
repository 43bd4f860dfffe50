using Lutra.Acceptance.Processes;
using Lutra.Tls;
using Lutra.Tls.Tests;
using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

/// <summary>The commands that retry say when they keep failing, and only then.</summary>
public sealed class LastingFailureTests : IDisposable
{
    private static readonly (string Line, string Ready, string Failure, string End)[] Commands =
    [
        ("run --prefix app --restart -- sh -c 'echo ready; exec sleep 600'",
            "ready", "do not reach the command", "reach the command again"),
        ("run --prefix app --restart --rollout $NAME/ --check true -- sh -c 'echo ready; exec sleep 600'",
            "ready", "do not reach the command", "reach the command again"),
        ("watch app/V -- echo ready", "ready", "do not reach the command", "reach the command again"),
        ("watch app/V --at 1", "ready", "receive no changes", "receive changes again"),
        ("history app/V --follow", "ready", "receive no changes", "receive changes again"),
        ("lock busy -- true", "Waiting", "cannot be acquired", "can be acquired again"),
    ];

    private readonly ProcessFolder folder = new();
    private readonly TestIssuer ca = new("ca");

    public void Dispose()
    {
        folder.Dispose();
        ca.Dispose();
    }

    [Fact]
    public async Task An_expired_certificate_is_reported_but_a_rolling_restart_and_a_renewal_are_not()
    {
        var (trusted, server) = (Path.Combine(folder.Path, "ca.crt"), Issue("server"));
        await File.WriteAllTextAsync(trusted, ca.Pem);
        string[] options =
        [
            $"--cert-file={server.CertificateFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={trusted}", "--client-cert-auth",
            "--peer-secret=Zq3vT8mKx1LpR7wYc5NbH2dGf9JsA4eU6oXiV0tM",
        ];
        await using var cluster = new RealCluster(new ClusterOptions(3) { More = options })
        {
            Tls = new ClientTlsOptions { Files = Issue("test") with { TrustedCaFile = trusted } },
        };
        cluster.StartAll();
        await cluster.ReadyAsync();
        await cluster.Client.PutAsync("app/V", "ready");
        await using var held = await cluster.Client.Locks.AcquireAsync("busy", new HoldOptions { TimeToLive = TimeSpan.FromHours(1) });
        using var site = new JobSite { Endpoints = cluster.Endpoints };
        var renewed = await StartCommandsAsync(site, "renewed", trusted);
        var expired = await StartCommandsAsync(site, "expired", trusted);

        // Clients read their files for a new connection, but at most once a second, and native nodes restart faster than that.
        // This reader has read them later than the commands, so once it has the new certificate, their next connections get it too.
        var reader = Credentials.Open(Issue("expired"), TimeProvider.System, _ => { });
        var valid = reader.Current;
        Issue("renewed");
        Issue("expired", until: DateTimeOffset.UtcNow.AddHours(-1));
        await Poll.UntilAsync(() => reader.Current != valid);
        foreach (var node in cluster.All)
        {
            cluster.Process(node).Terminate();
            await cluster.Process(node).ExitedAsync(TimeSpan.FromMinutes(2));
            cluster.Start(node);
            await cluster.ReadyAsync(node);
        }

        foreach (var (command, process) in Commands.Zip(expired))
            await process.UntilAsync(() => process.StandardError.Split('\n').Any(line => IsReport(line, command.Failure)));
        Issue("expired");
        foreach (var (command, process) in Commands.Zip(expired))
            await SaysAsync(process, command.End);
        Assert.All(renewed, process => Assert.DoesNotContain("for now", process.Output, StringComparison.Ordinal));
        Assert.All(renewed.Concat(expired), process => Assert.False(process.HasExited, process.Output));

        static bool IsReport(string line, string failure) =>
            line.Contains(failure, StringComparison.Ordinal) && line.Contains("certificate, which expired", StringComparison.Ordinal);
    }

    private TlsFiles Issue(string name, DateTimeOffset? until = null)
    {
        using var certificate = ca.Issue(name, alias: name, until: until);
        return TestIssuer.Save(certificate, Path.Combine(folder.Path, name));
    }

    private async Task<LutraProcess[]> StartCommandsAsync(JobSite site, string name, string trusted)
    {
        var files = Issue(name);
        var lutra = $"env LUTRA_CACERT='{trusted}' LUTRA_CERT='{files.CertificateFile}' LUTRA_KEY='{files.KeyFile}' lutra";
        List<LutraProcess> processes = [];
        foreach (var command in Commands)
        {
            processes.Add(site.Start($"{lutra} {command.Line.Replace("$NAME", name, StringComparison.Ordinal)}"));
            await SaysAsync(processes[^1], command.Ready);
        }

        return [.. processes];
    }
}
