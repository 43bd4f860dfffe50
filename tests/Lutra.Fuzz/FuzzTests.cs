namespace Lutra.Fuzz;

/// <summary>Mutated inputs for all parsers, and every input that once revealed a bug.</summary>
public sealed class FuzzTests
{
    private static readonly long Inputs = Tier.Pick(15_000, check: 50_000, full: 1_000_000);

    private static string Found => Path.Combine(Path.GetTempPath(), "lutra-fuzz-found");

    public static TheoryData<string> Targets => [.. FuzzTargets.Names];

    [Theory]
    [MemberData(nameof(Targets))]
    public void F01_hostile_bytes_are_refused_quickly_with_a_declared_error_and_little_memory(string name)
    {
        var hunt = new Hunt(FuzzTargets.Open(name), Seeded.Seed());
        using var hang = new HangWatch(() => [hunt], Found);
        var finding = hunt.Run(0, FuzzTargets.CountFor(hunt.Target, Inputs));
        Assert.True(finding is null, finding is null ? "" : $"{finding.SaveTo(Found)}: {finding}");
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public void Every_parser_accepts_its_examples(string name)
    {
        var target = FuzzTargets.Open(name);
        var random = new Random(5);
        var taken = 0;
        for (var times = 0; times < 100; times++)
        {
            var example = target.Example(random);

            // Valid checksums stay as they are.
            Assert.Equal(example, target.Seal([.. example]));
            try
            {
                target.Parse(example);
                taken++;
            }
            catch (Exception exception) when (target.IsDeclared(exception))
            {
                // Some examples must be refused.
            }
        }

        Assert.True(taken >= 25, $"Only {taken} of 100 examples are taken.");
    }

    [Fact]
    public void Every_recorded_crasher_is_retried()
    {
        var crashers = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Crashers"), "*.bin");
        Assert.NotEmpty(crashers);
        foreach (var path in crashers)
        {
            var (name, input) = Finding.Load(path);
            var finding = new Hunt(FuzzTargets.Open(name), seed: 1).Try(input);
            Assert.True(finding is null, $"{path}: {finding}");
        }
    }
}
