namespace Lutra.Acceptance.Packages;

[FullTier]
public sealed class NativeStateTests
{
    [Fact]
    public async Task A_native_program_is_warned_of_the_private_fields_and_comparers_of_its_state_and_runs()
    {
        Tools.Require("gcc");
        using var user = new UserFolder();
        await user.BuildAsync("NativeState");
        await user.RunAsync("dotnet", "publish", "NativeState", "--output", "published", "--disable-build-servers");
        await using var cluster = await RealCluster.StartAsync(1);
        var output = await user.RunAsync(user.PathOf("published/NativeState"), cluster.Address(0));

        string[] expected = ["Lossy.count would be lost", "Lossy.Seats would lose its comparer", "Lossy.Rows loses its", "Results: 1 1"];
        Assert.All(expected, text => Assert.Contains(text, output, StringComparison.Ordinal));
        Assert.DoesNotContain("'sound/'", output, StringComparison.Ordinal);
    }
}
