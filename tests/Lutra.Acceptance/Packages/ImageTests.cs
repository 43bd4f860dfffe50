using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Acceptance.Deployments;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>
/// Unpacks the image for both processors with independent tools, and runs the rarer commands with its files in a read-only root.
/// tests/hosts runs it under container engines.
/// </summary>
[FullTier]
[Collection(NamespaceNetwork.Collection)]
public sealed class ImageTests : IDisposable
{
    private readonly NamespaceNetwork network = NamespaceNetwork.Create(1);
    private readonly ProcessFolder folder = new();

    public void Dispose()
    {
        folder.Dispose();
        network.Dispose();
    }

    [Theory]
    [InlineData("amd64", "x86-64")]
    [InlineData("arm64", "aarch64")]
    public async Task The_image_has_static_programs_and_the_settings_of_the_Dockerfile(string architecture, string processor)
    {
        var (root, config) = await UnpackAsync(architecture);
        Assert.Equal(Container.Instruction("USER"), root.User);
        Assert.Contains(Container.Instruction("ENV"), root.Variables);
        Assert.Equal(Words(JsonNode.Parse(Container.Instruction("ENTRYPOINT"))), Words(config["Entrypoint"]));
        Assert.Equal(Words(JsonNode.Parse(Container.Instruction("CMD"))), Words(config["Cmd"]));
        Assert.Equal(Container.Instruction("WORKDIR"), root.WorkingDirectory);
        Assert.Equal(Container.Instruction("VOLUME"), Assert.Single(config["Volumes"]!.AsObject()).Key);
        Assert.Equal($"{Container.Instruction("EXPOSE")}/tcp", Assert.Single(config["ExposedPorts"]!.AsObject()).Key);

        // A new volume takes its owner from this directory.
        Assert.Equal($"{root.User} 700", await LutraProcess.SucceedAsync("stat", "--format=%u:%g %a", $"{root.Folder}/data"));
        foreach (var program in (string[])["usr/bin/lutra", "bin/busybox"])
        {
            var header = await LutraProcess.SucceedAsync("readelf", "--file-header", "--program-headers", $"{root.Folder}/{program}");
            Assert.Contains(processor, header, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain("INTERP", header, StringComparison.Ordinal);
        }

        var authorities = File.ReadLines($"{root.Folder}/etc/ssl/certs/ca-certificates.crt");
        Assert.InRange(authorities.Count(line => line == "-----BEGIN CERTIFICATE-----"), 100, 1000);
        Assert.Contains("==== busybox-static ", File.ReadAllText($"{root.Folder}/usr/share/doc/lutra/copyright"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_entry_point_serves_and_the_commands_of_the_chart_and_the_manual_run()
    {
        var (root, config) = await UnpackAsync("amd64");
        await root.PrepareAsync();
        var node = folder.Add(root.Start([.. Words(config["Entrypoint"]), .. Words(config["Cmd"])]));
        await node.UntilOutputAsync("is the leader in term");
        Assert.Equal("OK", await root.RunAsync("lutra", "put", "name", "otter"));
        Assert.Contains(" is healthy", await root.RunAsync("etcdctl", "endpoint", "health"), StringComparison.Ordinal);
        Assert.Contains("Read-only file system", (await root.TryAsync("mkdir", "/tmp/new")).Output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles($"{root.Folder}/bin").Select(Path.GetFileName)
            .Except([.. (await root.RunAsync("busybox", "--list")).Split('\n'), "busybox"]));

        // The chart's init container and its preStop hook.
        var admin = root with { User = "0:0" };
        await admin.RunAsync("mkdir", "/data/backup");
        await admin.RunAsync("sh", "-c", """chown "$1" "$2" || true""", "sh", "10001", "/data/backup");
        Assert.Equal("10001", await LutraProcess.SucceedAsync("stat", "--format=%u", $"{root.Volume}/backup"));
        await root.RunAsync("sleep", "0");

        // "kubectl exec" in docs/operating/kubernetes.md.
        var snapshot = Path.Combine(folder.Path, "store.lutra");
        await LutraProcess.SucceedAsync(["sh", "-c", """ "$@" >"$0" """, snapshot, .. root.Command("lutra", "snapshot", "save", "-")]);
        var refused = await root.TryAsync("lutra", "snapshot", "restore", "-", "--id", "1", "--dir", "/data/restored");
        Assert.Matches("^Error: .* Set TMPDIR to a writable directory.$", refused.Output.Trim());
        var withTmp = root with { Variables = [.. root.Variables, "TMPDIR=/data"] }; // The chart mounts a volume at /tmp.
        var restore = withTmp.Command("lutra", "snapshot", "restore", "-", "--id", "1", "--dir", "/data/restored");
        await LutraProcess.SucceedAsync(["sh", "-c", """ "$@" <"$0" """, snapshot, .. restore]);
        node.Terminate();
        await node.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, node.ExitCode);

        var documented = Manual.Commands("getting-started/install.md", "docker run").Split($" lutra:{LutraVersion.Text} ")[^1].Split(' ');
        node = folder.Add(root.Start([.. Words(config["Entrypoint"]), .. documented, "--dir=/data/restored", "--backup-to=/data/backup"]));
        await node.UntilOutputAsync("is the leader in term");
        Assert.Equal("otter", await LutraProcess.LineAsync("get", "name", $"--endpoints={network.HostOf(0)}:2379"));
        await node.UntilAsync(() => Tool.Run("env", withTmp.Command("lutra", "backup", "export", "/data/backup")).Output
            .Contains("otter", StringComparison.Ordinal));
        await root.RunAsync("lutra", "backup", "list", "/data/backup");
        Assert.Matches("^Error: .*/tmp.*$", (await root.TryAsync("lutra", "backup", "export", "/data/backup")).Output.Trim());
        await root.RunAsync("lutra", "backup", "restore", "/data/backup", "--id", "1", "--dir", "/data/from-backup");
    }

    private static string[] Words(JsonNode? array) => array.Deserialize<string[]>()!;

    private async Task<(BareRoot Root, JsonNode Config)> UnpackAsync(string architecture)
    {
        Tools.Require("skopeo");
        Tools.Require("umoci");
        var (image, bundle) = ($"{folder.Path}/layout:image", $"{folder.Path}/bundle");
        await LutraProcess.SucceedAsync(
            "skopeo", $"--override-arch={architecture}", "copy", $"oci-archive:{PackageFolder.File("lutra-*-image.tar")}", $"oci:{image}");
        await LutraProcess.SucceedAsync("umoci", "unpack", "--image", image, bundle);
        var description = JsonNode.Parse(await LutraProcess.SucceedAsync("skopeo", "inspect", "--config", $"oci:{image}"))!;
        Assert.Equal(architecture, (string?)description["architecture"]);

        var config = description["config"]!;
        var root = new BareRoot($"{bundle}/rootfs", network.EnterOf(0))
        {
            User = (string)config["User"]!,
            Variables = Words(config["Env"]),
            WorkingDirectory = (string)config["WorkingDir"]!,
        };
        root.Write("etc/hosts", "127.0.0.1 localhost\n");
        return (root, config);
    }
}
