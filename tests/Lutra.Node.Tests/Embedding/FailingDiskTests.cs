using System.Collections.Concurrent;
using Lutra.Node.Backup.Restore;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

/// <summary>A node on a disk that has failed still stops, and releases its directory. Closing the log is then the last error.</summary>
public sealed class FailingDiskTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-embedded-").FullName;
    private readonly ManualResetEventSlim running = new(true);
    private readonly ConcurrentQueue<NodeEvent> events = [];
    private volatile string[] failing = [];

    public void Dispose()
    {
        running.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task D02_a_sync_that_fails_during_a_stop_is_a_warning()
    {
        await using var node = await StartAsync();
        await node.PutAsync("name", "otter");

        failing = ["log/confirmed"];
        await node.StopAsync();

        await node.Stopped;
        Assert.Contains(events, line => line.Level == NodeEventLevel.Warning && line.Message.Contains("log/confirmed"));
        await RequireDataAsync();
    }

    [Fact]
    public async Task D02_a_second_error_does_not_end_the_program_or_hide_the_first()
    {
        await using var node = await StartAsync();
        await node.PutAsync("name", "otter");

        failing = ["tables/manifest", "log/confirmed"];
        node.Host.Keyspace.Tables.RequestFlush();

        var failure = await Assert.ThrowsAsync<DiskException>(() => node.Stopped);
        Assert.Contains("tables/manifest", failure.Path);
        await RequireDataAsync();
    }

    [Fact]
    public async Task D02_a_sync_that_fails_at_the_end_of_a_recovery_releases_the_directory()
    {
        await using (var node = await StartAsync())
            await node.PutAsync("name", "otter");

        using (Survivor.Open(Files()))
            failing = ["log/confirmed"];

        await RequireDataAsync();
    }

    private async Task RequireDataAsync()
    {
        failing = [];
        await using var restarted = await StartAsync();
        Assert.Equal("otter", (await restarted.GetAsync("name"))?.Text());
    }

    private async Task<LutraNode> StartAsync()
    {
        var options = new LutraNodeOptions { Directory = folder, RequestTimeoutMillis = 120_000, Tuning = new() { Files = Files() } };
        var node = await LutraNode.StartAsync(options, events.Enqueue);
        await node.WaitUntilReadyAsync();
        return node;
    }

    private StallingFiles Files() => new(new OsFiles(folder), running)
    {
        Opening = file => new ObservedFile(file) { Syncing = () => FailIfChosen(file.Path) },
    };

    private void FailIfChosen(string path)
    {
        var portable = path.Replace('\\', '/');
        if (failing.Any(portable.Contains))
            throw new DiskException(portable, "sync", "Input/output error");
    }
}
