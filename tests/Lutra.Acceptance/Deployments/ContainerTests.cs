using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Deployments;

[Collection(NamespaceNetwork.Collection)]
public sealed class ContainerTests
{
    [Fact]
    public async Task The_default_command_and_the_documented_one_serve_the_same_volume()
    {
        using var network = NamespaceNetwork.Create(1);
        using var folder = new ProcessFolder();
        var volume = Directory.CreateDirectory(Path.Combine(folder.Path, "volume")).FullName;
        var container = new Container(Path.Combine(folder.Path, "root"), network.EnterOf(0)) { Mounts = [(volume, Container.Instruction("VOLUME"), false), ("/etc/hosts", "/names/hosts", true)] };
        await LutraProcess.SucceedAsync("chown", container.User, volume);

        var first = await StartAsync([]);
        await container.ExecAsync("lutra", "put", "name", "otter");
        first.Terminate();
        await first.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, first.ExitCode);

        await StartAsync(Manual.Commands("getting-started/install.md", "docker run").Split($" lutra:{LutraVersion.Text} ")[^1].Split(' '));
        Assert.Equal("otter", await LutraProcess.LineAsync("get", "name", $"--endpoints={network.HostOf(0)}:{Container.Instruction("EXPOSE")}"));

        async Task<LutraProcess> StartAsync(string[] arguments)
        {
            var process = folder.Add(container.Start(arguments));
            await process.UntilOutputAsync("data in /data/1");
            return process;
        }
    }
}
