using Lutra.Cli.Commands.Demo;

namespace Lutra.Cli.Tests.Demo;

public sealed class ElectionStoryTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Every_seed_ends_with_one_leader_and_one_value(int nodes)
    {
        foreach (var seed in Search.Rounds(30))
        {
            var said = await TellAsync(nodes, seed);
            Assert.Contains($"== All {nodes} nodes agree: city = Bremen.", said, StringComparison.Ordinal);
            Assert.Contains("get country: key not found", said, StringComparison.Ordinal);
            Assert.Contains("you have my vote", said, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_same_seed_gives_the_same_output() => Assert.Equal(await TellAsync(5, 7), await TellAsync(5, 7));

    private static async Task<string> TellAsync(int nodes, int seed)
    {
        var said = new List<string>();
        await new ElectionStory(nodes, seed, said.Add, () => Task.CompletedTask).RunAsync();
        return string.Join('\n', said);
    }
}
