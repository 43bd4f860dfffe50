namespace Lutra.Acceptance.Packages;

[FullTier]
public sealed class NativeStateTests
{
    [Fact]
    public async Task A_native_program_refuses_a_state_with_a_private_field_and_runs_a_sound_one()
    {
        Tools.Require("gcc");
        using var user = new UserFolder();
        await user.BuildAsync("NativeState");
        await user.RunAsync("dotnet", "publish", "NativeState", "--output", "published", "--disable-build-servers");
        await using var cluster = await RealCluster.StartAsync(1);
        var output = await user.RunAsync(user.PathOf("published/NativeState"), cluster.Address(0));

        string[] expected = ["Refused: Lossy.count would be lost", "Result: 1"];
        Assert.All(expected, text => Assert.Contains(text, output, StringComparison.Ordinal));
        Assert.DoesNotContain("'sound/'", output, StringComparison.Ordinal);
    }
}
