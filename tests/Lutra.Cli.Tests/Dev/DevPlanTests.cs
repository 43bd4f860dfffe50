using Lutra.Cli.Commands.Dev;

namespace Lutra.Cli.Tests.Dev;

public sealed class DevPlanTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-dev-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void Ports_are_kept_and_node_numbers_are_never_reused()
    {
        var plan = DevPlan.Open(folder, null);
        Assert.Equal([1, 2, 3], plan.Members.Select(member => member.Number));
        plan.Add();
        plan.Remove(4);
        plan.Add();
        plan.Remove(2);
        var again = DevPlan.Open(folder, 3);
        Assert.Equal(plan.Members, again.Members);
        Assert.Equal([(1, true), (3, true), (5, false)], again.Members.Select(member => (member.Number, member.IsFounder)));
        Assert.Equal(3, again.FounderAddresses.Split(',').Length);
        Assert.Equal(6, again.Add().Number);
        Assert.Equal(8, again.Members.SelectMany(member => new[] { member.ClientPort, member.PeerPort }).Distinct().Count());
    }

    [Fact]
    public void A_different_node_count_than_in_the_folder_is_refused()
    {
        DevPlan.Open(folder, 2);
        Assert.Contains("holds a cluster of 2 nodes, not 3", Assert.Throws<IOException>(() => DevPlan.Open(folder, 3)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_has_at_most_9_nodes()
    {
        var plan = DevPlan.Open(folder, 9);
        Assert.Contains("Remove one first", Assert.Throws<IOException>(plan.Add).Message, StringComparison.Ordinal);
        plan.Remove(3);
        Assert.Equal(10, plan.Add().Number);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1 2379 2380")]
    [InlineData("2 2379 2380 founder")]
    [InlineData("1 0 2380 founder")]
    [InlineData("1 2379 99999 founder")]
    [InlineData("1 2379 2380 king")]
    [InlineData("1 2379 2380 founder moved")]
    public void A_damaged_plan_file_is_refused_with_the_line(string line)
    {
        File.WriteAllLines(Path.Combine(folder, "nodes"), [line]);
        Assert.Contains($"is corrupt at \"{line}\"", Assert.Throws<IOException>(() => DevPlan.Open(folder, null)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_folder_of_an_older_version_is_refused()
    {
        File.WriteAllText(Path.Combine(folder, "ports"), "2379\n");
        Assert.Contains("older version", Assert.Throws<IOException>(() => DevPlan.Open(folder, null)).Message, StringComparison.Ordinal);
    }
}
