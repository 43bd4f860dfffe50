using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Dev;

/// <summary>Runs the examples of locks.md and settings.md as printed, except for the node's address and nginx's directory.</summary>
public sealed partial class RecipeTests : IAsyncLifetime
{
    private const string Settings = "docs/using/settings.md";

    private readonly ProcessFolder folder = new();
    private RealCluster cluster = null!;

    public async ValueTask InitializeAsync()
    {
        cluster = await RealCluster.StartAsync(1);
        Save("lutra", $"#!/bin/sh\nexec '{string.Join("' '", LutraProcess.Program)}' \"$@\"");
    }

    public async ValueTask DisposeAsync()
    {
        folder.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_cron_job_runs_once()
    {
        Save("report.sh", "#!/bin/sh\necho reported");
        Assert.Contains("reported", await FinishAsync(Start(Example("--cooldown"))), StringComparison.Ordinal);
        Assert.DoesNotContain("reported", await FinishAsync(Start(Example("--cooldown")), exitCode: 75), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standby_takes_over()
    {
        Save("scheduler", "#!/bin/sh\necho scheduling; exec cat");
        var active = Start(Example("./scheduler"));
        await PrintsAsync(active, "scheduling");
        var standby = Start(Example("./scheduler"));
        await Poll.UntilAsync(async () => await cluster.Client.ListAsync("scheduler/").CountAsync() == 2);
        Assert.Empty(standby.StandardOutput.Trim());
        await FinishAsync(active);
        await PrintsAsync(standby, "scheduling");
    }

    [Fact]
    public async Task An_applied_file_reaches_running_programs_also_after_a_restart_of_the_node()
    {
        Save("shop", "#!/bin/sh\necho \"host=$Mail__Host\"; exec sleep 600");
        await cluster.Client.PutAsync("shop/Mail/Host", "first");
        var shop = Start(Example("lutra run --prefix", Settings));
        await PrintsAsync(shop, "host=first");

        Save("shop.yaml", "Mail:\n  Host: second\n");
        await FinishAsync(Start(Example("lutra apply", Settings)));
        await PrintsAsync(shop, "host=second");

        cluster.Process(0).Kill();
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        await cluster.Client.PutAsync("shop/Mail/Host", "third");
        await PrintsAsync(shop, "host=third");
    }

    [Fact]
    public async Task A_registered_service_is_found_by_nginx_whatever_else_is_registered()
    {
        foreach (var tool in (string[])["curl", "nginx", "jq"])
            Tools.Require(tool);
        var (front, service) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");
        Save("web", "#!/bin/sh\nexec cat");
        Save("reload.sh", Example("-s reload"));
        Save("web.servers", $"server {service} down;");
        Save("nginx.conf", $$"""
            daemon off; pid {{folder.Path}}/nginx.pid; error_log stderr notice; events {}
            http {
                access_log off;
                {{string.Concat("client_body proxy fastcgi uwsgi scgi".Split(' ').Select(use => $"{use}_temp_path {folder.Path}/temp;"))}}
                upstream web { include web.servers; }
                server { listen {{front}}; location / { proxy_pass http://web; } }
                server { listen {{service}}; return 200; }
            }
            """);
        await PrintsAsync(Start("nginx -c \"$PWD/nginx.conf\""), "start worker process");
        using var http = new HttpClient { BaseAddress = new Uri($"http://{front}"), DefaultRequestHeaders = { ConnectionClose = true } };
        Assert.False((await http.GetAsync("/")).IsSuccessStatusCode);

        string[] invalid = ["} }", "127.0.0.1:80800", "127.0.0.1:65536", "127.0.0.1:0", "127.0.0.256:80", "1..1:80", "127.0.0.1:80\n", ""];
        foreach (var (index, value) in invalid.Index())
            await cluster.Client.PutAsync($"services/web/bad{index}", value);
        Start(Example("lutra watch"));
        Start(Example("--register")
            .Replace("10.0.0.7:8080", service, StringComparison.Ordinal).Replace("localhost:8080", service, StringComparison.Ordinal));
        await Poll.UntilAsync(async () => (await http.GetAsync("/")).IsSuccessStatusCode);
        Assert.Equal([$"server {service};"], await File.ReadAllLinesAsync(Path.Combine(folder.Path, "web.servers")));
    }

    private static Task PrintsAsync(LutraProcess process, string text) =>
        process.UntilAsync(() => process.Output.Contains(text, StringComparison.Ordinal));

    private static async Task<string> FinishAsync(LutraProcess process, int exitCode = 0)
    {
        process.EndInput();
        await process.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.True(process.ExitCode == exitCode, $"Exit code {process.ExitCode}: {process.Output}");
        return process.Output;
    }

    private string Example(string containing, string path = "docs/using/locks.md")
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root(), path));
        return Assert.Single(CodeBlock().Matches(page), block => block.Value.Contains(containing, StringComparison.Ordinal)).Groups[1].Value
            .Replace("localhost:2379", cluster.Address(0), StringComparison.Ordinal)
            .Replace("/etc/nginx", folder.Path, StringComparison.Ordinal);
    }

    private void Save(string name, string text) => Tool.Install(Path.Combine(folder.Path, name), text);

    private LutraProcess Start(string command) => folder.Add(LutraProcess.Run(
    [
        "sh", "-c", $"cd \"$0\"; export PATH=\"$0:$PATH\" LUTRA_ENDPOINTS=$1 no_proxy='*'; exec {command}",
        folder.Path, cluster.Address(0),
    ]));

    [GeneratedRegex(@"```\w+\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
