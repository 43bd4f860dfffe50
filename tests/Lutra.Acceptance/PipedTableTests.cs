using Lutra.Acceptance.Jobs;

namespace Lutra.Acceptance;

public sealed class PipedTableTests
{
    [Fact]
    public async Task A_table_in_a_pipe_keeps_its_released_layout()
    {
        await using var node = await RealCluster.StartAsync(1);
        using var site = new JobSite { Endpoints = node.Address(0) };
        await node.Client.PutAsync("a", "1");
        Assert.Matches("[│|] key [│|] value [│|] revision [│|]", await site.RunAsync("lutra keys --values -o table"));
        Assert.Matches("^REVISION  TIME ", await site.RunAsync("lutra history -o table"));
    }
}
