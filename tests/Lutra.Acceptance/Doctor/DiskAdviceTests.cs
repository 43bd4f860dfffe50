using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Doctor;

/// <summary>Disks that refuse writes although they have free space.</summary>
public sealed class DiskAdviceTests
{
    [Fact]
    public async Task A_directory_on_a_read_only_disk_is_recovered_from_a_copy()
    {
        using var disk = SmallDisk.Mount(megabytes: 64);
        await using var cluster = OnDisk(disk);
        await cluster.StartAllAsync();
        cluster[1].Kill();
        disk.Remount("ro");

        foreach (var command in Commands(disk.Path))
        {
            var (code, said) = await LutraProcess.RunAsync(command);
            Assert.True(code == 1 && said.Contains("use a copy of the directory", StringComparison.Ordinal), said);
        }

        FolderCopy.Make(disk.Path, cluster.PathOf("copy"));
        foreach (var command in Commands(cluster.PathOf("copy")))
            await LutraProcess.SucceedAsync([.. LutraProcess.Program, .. command]);

        string[][] Commands(string directory) =>
            [["data", "inspect", directory], ["recover", directory, $"--to={cluster.PathOf("recovered")}", "--yes"]];
    }

    [Fact]
    [FullTier]
    public async Task A_disk_without_inodes_is_not_just_called_full()
    {
        using var disk = SmallDisk.Mount(megabytes: 512);
        await using var cluster = OnDisk(disk);
        await cluster.StartAllAsync("--memtable-size=64KiB");
        disk.Remount("nr_inodes=100");
        Assert.NotEqual(0, Tool.Run("sh", "-c", $"cd '{disk.Path}' && touch $(seq -f filler%g 100)").ExitCode);

        var refusal = await Assert.ThrowsAsync<LutraException>(async () =>
        {
            for (var key = 0; key < 10_000; key++)
                await cluster.Client(1).PutAsync($"{key}", new string('x', 10_000));
        });
        Assert.Contains("df -i", refusal.Message, StringComparison.Ordinal);
        await cluster.FindsAsync("The disk of node 1 is full", advice: "df -i");

        disk.Remount("nr_inodes=10000");
        await cluster.HealthyAsync();
    }

    private static DoctorCluster OnDisk(SmallDisk disk)
    {
        var cluster = new DoctorCluster(1);
        cluster.CommandOf = node => ["serve", $"--addr={cluster.Address(node)}", $"--dir={disk.Path}", "--segment-size=4MiB"];
        return cluster;
    }
}
