using Lutra.Acceptance.Upgrades;

namespace Lutra.Acceptance.Doctor;

/// <summary>During an upgrade, the nodes and command lines of both releases read each other's reports.</summary>
[FullTier]
public sealed class MixedReleaseTests
{
    [Fact]
    public async Task Each_release_diagnoses_the_other()
    {
        const string version = OldRelease.Version;
        var old = await OldRelease.ProgramAsync();
        await using var cluster = new DoctorCluster();

        // The first node creates the cluster, which therefore has the defaults of an upgraded one.
        cluster.StartWith(old, 1);
        cluster.Start(2);
        cluster.Start(3);

        // Only a report tells the version of a member.
        var versions = $"different versions: {version}, .+";
        foreach (var node in cluster.Nodes)
        {
            await cluster.FindsAsync($"The nodes run {versions}", at: node);
            await Poll.UntilAsync(async () => (await cluster.FindingsAsync(node)).Length == 1);
        }

        foreach (var (program, node) in new[] { (old, 3), (LutraProcess.Program, 1) })
        {
            var top = await LutraProcess.SucceedAsync([.. program, "top", $"--server={cluster.Address(node)}"]);
            Assert.Matches($"(?s)leader.*{versions}", top);
        }
    }
}
