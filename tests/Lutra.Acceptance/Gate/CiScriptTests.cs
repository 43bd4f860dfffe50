using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Gate;

/// <summary>The logic of <c>.ci/run</c> with fake installers, and the workflow that calls it.</summary>
public sealed class CiScriptTests : IDisposable
{
    // The script looks for these in system directories as well, so the fakes cannot provide them.
    private const string SystemTools = "LUTRA_OPTIONAL_TOOLS=psql go jwcrypto";

    private readonly FakeCheckout checkout = new(".ci/run");

    public CiScriptTests()
    {
        string[] installed =
        [
            "strace", "curl", "zsh", "ip", "mkfs.ext4", "kill", "etcdctl", "etcd", "redis-server", "clang", "dpkg-deb", "systemd-analyze",
            "psql", "patroni", "node", "npm", "go", "chromium", "python3", "jq", "nginx", "haproxy", "gunicorn", "shellcheck",
            "pgrep", "certutil",
        ];
        foreach (var tool in installed)
            checkout.Fake($"bin/{tool}");
        checkout.Write("tmp/lutra-etcd3/node_modules/etcd3/package.json", "");
        checkout.Fake("check", "echo \"required: $LUTRA_REQUIRE_TOOLS, helm: $(type -P helm)\"");
        checkout.Fake("bin/sudo", "\"${@:2}\"");
        checkout.Fake("bin/apt-get", "[[ ${*: -1} != fish ]] || cp bin/zsh bin/fish");
        checkout.Fake("bin/micromamba", """
            mkdir -p "$5/bin"
            case $8 in
                kubernetes-server) tools='kube-apiserver kube-controller-manager' ;;
                kubernetes-helm=*) tools='helm kubectl' ;;
                seaweedfs) tools=weed ;;
                *) tools=${8%-server} ;;
            esac
            for tool in $tools; do cp bin/zsh "$5/bin/$tool"; done
            """);
    }

    public void Dispose() => checkout.Dispose();

    [Fact]
    public async Task Missing_tools_are_installed_once_and_then_required_by_the_gate()
    {
        checkout.Fake("bin/helm");
        var (exitCode, output) = await checkout.RunAsync(SystemTools, ".ci/run", "files");
        Assert.True(exitCode == 0, output);
        Assert.EndsWith($"required: 1, helm: {checkout.PathOf("tmp/lutra-kubernetes-helm/bin/helm")}", output, StringComparison.Ordinal);
        Assert.Equal("check files", checkout.Calls[^1]);

        await checkout.RunAsync(SystemTools, ".ci/run");
        Assert.DoesNotContain(checkout.Calls, call => call.Contains("micromamba", StringComparison.Ordinal));
        Assert.DoesNotContain(checkout.Calls, call => call.Contains("fish", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("apt-get", "exit 100", "fish")]
    [InlineData("apt-get", "exit 0", "fish")]
    [InlineData("micromamba", "exit 1", "kube-apiserver kube-controller-manager minio weed actionlint ruff mypy helm kubectl")]
    public async Task A_tool_that_cannot_be_installed_fails_the_run_unless_it_is_named(string installer, string script, string tools)
    {
        checkout.Fake($"bin/{installer}", script);
        var (exitCode, output) = await checkout.RunAsync($"{SystemTools} kube fis", ".ci/run");
        Assert.Equal(1, exitCode);
        Assert.Contains($"Cannot install: {tools}.", output, StringComparison.Ordinal);
        Assert.EndsWith("\n0 passed, 1 failed", output, StringComparison.Ordinal);
        Assert.DoesNotContain("check ", checkout.Calls);

        Assert.Equal(0, (await checkout.RunAsync($"{SystemTools} {tools}", ".ci/run")).ExitCode);
        Assert.Equal("check ", checkout.Calls[^1]);
    }

    [Fact]
    public void The_workflow_calls_the_script_and_passes_actionlint()
    {
        var workflows = Directory.GetFiles(Path.Combine(Repository.Root(), ".github", "workflows"));
        Assert.Contains(workflows, workflow => File.ReadAllText(workflow).Contains("|| '.ci/run' }}", StringComparison.Ordinal));
        Tools.Require("actionlint");
        Assert.Equal((0, ""), Tool.Run("actionlint", workflows));
    }
}
