using Xunit.Sdk;

namespace Lutra.Cli.Tests.Harness;

public sealed class SeededTests(ITestOutputHelper output)
{
    [Fact]
    public void Every_case_has_another_input()
    {
        HashSet<long> inputs = [];
        Seeded.ForAll(5000, random => inputs.Add(random.NextInt64()));
        Assert.Equal(5000, inputs.Count);
    }

    [Fact]
    public void A_property_fails_if_its_assertion_never_ran() => Assert.Throws<TrueException>(() => Seeded.ForApplicable(10, _ => false));

    [Fact]
    public void A_failure_prints_the_command_that_begins_with_its_round()
    {
        var round = 0;
        Assert.Throws<NotEqualException>(() => Seeded.ForAll(10, _ => Assert.NotEqual(7, round++)));
        Assert.Equal(
            $"Repeat with: LUTRA_TIER={Tier.Name} LUTRA_SEED={Seeded.Base + 7} dotnet test tests/Lutra.Cli.Tests "
            + $"--filter SeededTests.{nameof(A_failure_prints_the_command_that_begins_with_its_round)}",
            output.Output.Trim());
    }
}
