using Lutra.Cli.Tests.BadInput;
using Lutra.Hosting;

namespace Lutra.Cli.Tests.Serve;

public sealed class LogFolderTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-log-dir-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task A_log_can_be_moved_as_advised_and_only_a_recovered_node_gets_a_new_one()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege.");
        var old = new LutraNodeOptions { Directory = In("data"), SegmentSizeBytes = 4 << 20, RequestTimeoutMillis = 60_000 };
        await using (var node = await LutraNode.StartAsync(old))
            await node.PutAsync("name", "otter");

        Assert.Contains("with a symbolic link", Refusal(old, "moved"), StringComparison.Ordinal);
        Directory.Move(In("data/1/log"), In("moved"));
        Assert.Contains("has lost its log", Refusal(old, "empty"), StringComparison.Ordinal);
        Directory.CreateSymbolicLink(In("data/1/log"), Directory.CreateDirectory(In("unmounted")).FullName);
        Assert.Contains("is empty. Mount its disk", Refusal(old, "unmounted"), StringComparison.Ordinal);
        Directory.Delete(In("data/1/log"));
        Directory.CreateSymbolicLink(In("data/1/log"), In("moved"));
        LogFolder.Link(old, In("moved"));

        var recovered = old with { Directory = In("recovered") };
        await CommandRun.OfAsync(["recover", old.Directory, "--to", recovered.Directory, "--yes"]);
        Assert.Contains("not empty", Refusal(recovered, "moved"), StringComparison.Ordinal);
        LogFolder.Link(recovered, In("new"));
        await using (var node = await LutraNode.StartAsync(recovered))
            Assert.NotNull(await node.GetAsync("name"));
        Assert.NotEmpty(Directory.GetFiles(In("new")));

        Directory.Delete(In("recovered/1/log"));
        Assert.Contains("has lost its log", Refusal(recovered, "empty"), StringComparison.Ordinal);
    }

    private string In(string path) => Path.Combine(directory, path);

    private string Refusal(LutraNodeOptions node, string log) => Assert.Throws<LutraException>(() => LogFolder.Link(node, In(log))).Message;
}
