using Lutra.Node.Replica.Context;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Cluster;

public sealed class RepairExceptionTests
{
    [Fact]
    public void Tables_are_replaced_when_the_same_damage_is_found_again_whatever_was_found_between()
    {
        var first = RepairException.Of(Damage("tables/1.table", 10), earlier: null);
        var other = RepairException.Of(Damage("tables/2.table", 10), first);
        Assert.True(first.ReadsAgain);
        Assert.True(other.ReadsAgain);
        Assert.False(RepairException.Of(Damage("tables/1.table", 10), other).ReadsAgain);
        Assert.True(RepairException.Of(Damage("tables/1.table", 20), other).ReadsAgain);
    }

    private static DamagedFileException Damage(string path, long offset) => new(path, offset, "block checksum mismatch");
}
