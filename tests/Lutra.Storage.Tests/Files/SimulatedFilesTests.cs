using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tests.Files;

public sealed class SimulatedFilesTests : FilesContract
{
    private readonly SimulatedScheduler scheduler = new(1);
    private readonly SimulatedDisk disk;

    public SimulatedFilesTests()
    {
        disk = new SimulatedDisk(scheduler, "disk");
        Files = disk.Mount(scheduler.StartProcess("n1"));
        OtherFiles = disk.Mount(scheduler.StartProcess("n2"));
    }

    private protected override IFiles Files { get; }

    private protected override IFiles OtherFiles { get; }

    protected override void Settle() => scheduler.RunUntilIdle();

    [Fact]
    public void A_large_file_is_deleted_in_pieces_of_1_MiB()
    {
        using (var file = Files.Create("large"))
            file.SetLength((3 << 20) + 1);
        var before = disk.Operations;
        Files.DeleteInPieces("large");
        Assert.Equal(3 + 1, disk.Operations - before);
        Assert.False(Files.Exists("large"));
    }
}
