using Lutra.Acceptance.Upgrades;

namespace Lutra.Acceptance.Doctor;

/// <summary>During an upgrade, the nodes and command lines of both releases read each other's reports.</summary>
[FullTier]
public sealed class MixedReleaseTests
{
    [Theory]
    [InlineData("0.2.0", false)]
    [InlineData("0.3.0", false)]
    [InlineData("0.3.0", true)]
    public async Task Each_release_diagnoses_the_other(string version, bool hasPeerPort)
    {
        var old = await OldRelease.Of(version).ProgramAsync();
        await using var cluster = new DoctorCluster();
        if (hasPeerPort)
            cluster.SeparatePeerPorts();
        cluster.Start(1);
        cluster.Start(2);
        cluster.StartWith(old, 3);

        // Only a report tells the version of a member. Earlier releases list versions in the order of their text.
        var versions = $"different versions: ({version}, .+|.+, {version})";
        foreach (var node in cluster.Nodes)
        {
            await cluster.FindsAsync($"The nodes run {versions}", at: node);
            await Poll.UntilAsync(async () => (await cluster.FindingsAsync(node)).Length == 1);
        }

        foreach (var (program, node) in new[] { (old, 1), (LutraProcess.Program, 3) })
        {
            var top = await LutraProcess.SucceedAsync([.. program, "top", $"--server={cluster.Address(node)}"]);
            Assert.Matches($"(?s)leader.*{versions}", top);
        }
    }
}
