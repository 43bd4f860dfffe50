using System.CommandLine;
using Lutra.Cli.Commands.Programs.Rollouts;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests.Rollouts;

[Collection(nameof(CommandSweepTests))]
public sealed class RolloutRuleTests
{
    // A seed gives the events and their pauses, but not the order of threads, so a failure prints the whole history.
    [Fact]
    [CheckTier]
    public Task The_rule_holds_through_random_changes_versions_crashes_and_outages() => Parallel.ForEachAsync(
        Enumerable.Range(Seeded.Seed(0), Tier.Pick(24, full: 120)), new ParallelOptions { MaxDegreeOfParallelism = 24 }, async (seed, _) =>
        {
            await using var node = await LutraNode.StartInMemoryAsync();
            await using var service = new FakeService(node, new Random(seed));
            service.Rule.Log($"seed {seed}");
            await service.StartAsync();
            if (!service.ProgramsHang)
                await service.ChangeWhileOneIsDownAsync();
            for (var step = 0; step < 15; step++)
                await service.StepAsync();
            await service.RecoverAsync();

            // Only a replica that serves needs a turn, and the events may have stopped all of them before the first change.
            if (service.Rule.Turns == 0)
                await service.RecoverAsync();
            Assert.False(service.Rule.IsBroken, $"{service.Rule}");
            Assert.NotEqual(0, service.Rule.Turns);
        });

    [Theory]
    [InlineData("", 10, 11)]
    [InlineData("--check true", 0, 11)]
    [InlineData("--check true --min-ready 2", 2, 0)]
    [InlineData("--min-ready 2 --min-serving 30", 2, 30)]
    public void The_pace_suits_nginx_unless_the_user_has_set_one(string line, int minReady, int minServing)
    {
        var (flags, command) = (new RolloutFlags(), new Command("run"));
        flags.AddTo(command);
        var options = flags.Of(command.Parse($"--rollout roll {line}"), [], default)!;
        Assert.Equal((minReady, minServing), (options.MinReady.Seconds, options.MinServing.Seconds));
    }

    [Fact]
    public void Only_the_default_wait_begins_again_and_only_with_progress()
    {
        var clock = new MinuteClock();
        var (usual, given) = (new RolloutDeadline(null, clock), new RolloutDeadline(TimeSpan.FromMinutes(10), clock));
        Assert.Equal((false, false), At(minute: 9, ready: 2));
        Assert.Equal((false, true), At(minute: 18, ready: 1));
        Assert.Equal((true, true), At(minute: 19, ready: 2));

        (bool, bool) At(int minute, int ready)
        {
            clock.Minute = minute;
            return (usual.HasPassed(ready), given.HasPassed(ready));
        }
    }

    private sealed class MinuteClock : TimeProvider
    {
        public int Minute { get; set; }

        public override long GetTimestamp() => Minute * 60L * TimestampFrequency;
    }
}
