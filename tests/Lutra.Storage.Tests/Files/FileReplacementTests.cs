using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tests.Files;

public sealed class FileReplacementTests
{
    private readonly SimulatedScheduler scheduler = new(1);
    private readonly SimulatedDisk disk;

    public FileReplacementTests() => disk = new SimulatedDisk(scheduler, "disk");

    [Theory]
    [InlineData("file")]
    [InlineData("folder/file")]
    public void A_replaced_file_survives_a_power_cut(string path)
    {
        for (byte round = 1; round <= 30; round++)
        {
            var files = Mount();
            files.CreateDirectory("folder");
            files.SyncDirectory("");
            FileReplacement.Write(files, path, [round]);
            disk.PowerCut(new Random(round));
            Assert.Equal([round], disk.ReadAll(path));
        }
    }

    [Fact]
    public void An_abandoned_replacement_leaves_only_the_old_file()
    {
        disk.Plant("file", [1]);
        disk.Plant("file.new", "left by a crash"u8);
        using (var replacement = new FileReplacement(Mount(), "file"))
            replacement.Append([2]);
        Assert.Equal([1], disk.ReadAll(Assert.Single(disk.Paths)));
    }

    [Fact]
    public void Large_content_is_synced_while_it_is_appended()
    {
        var content = new byte[DiskRequest.UnsyncedBytesMax + 10];
        new Random(1).NextBytes(content);
        using var replacement = new FileReplacement(Mount(), "file");
        replacement.Append(content.AsSpan(..7));
        var before = disk.Operations;
        replacement.Append(content.AsSpan(7..));
        // A write, a sync and a write.
        Assert.Equal(3, disk.Operations - before);
        replacement.Commit();
        Assert.True(content.AsSpan().SequenceEqual(disk.ReadAll("file")));
    }

    [Fact]
    public void A_checksummed_file_is_refused_if_it_is_corrupt_truncated_too_large_or_of_another_version()
    {
        var files = Mount();
        var file = new ChecksummedFile(files, "file", version: 1, sizeBytesMax: 8);
        Assert.Null(file.Read());
        file.Write([7, 8, 9]);
        Assert.Equal([7, 8, 9], file.Read());
        Assert.Throws<FormatException>(new ChecksummedFile(files, "file", version: 2, sizeBytesMax: 8).Read);
        Assert.Throws<FormatException>(new ChecksummedFile(files, "file", version: 1, sizeBytesMax: 7).Read);

        var whole = disk.ReadAll("file");
        for (var offset = 0; offset < whole.Length; offset++)
        {
            FileReplacement.Write(files, "file", whole.AsSpan(..offset));
            Assert.Throws<FormatException>(file.Read);
            FileReplacement.Write(files, "file", whole);
            disk.Corrupt("file", offset, mask: 4);
            Assert.Throws<FormatException>(file.Read);
        }
    }

    private IFiles Mount() => disk.Mount(scheduler.StartProcess("node"));
}
