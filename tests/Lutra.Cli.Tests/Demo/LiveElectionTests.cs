using Lutra.Cli.Commands.Demo.Live;
using Lutra.Cli.Commands.Demo.View;
using Lutra.Cli.Screen;

namespace Lutra.Cli.Tests.Demo;

public sealed class LiveElectionTests
{
    private readonly LiveElection election = new(5, seed: 4);

    [Fact]
    public void The_elected_leader_replicates_writes_to_all_nodes()
    {
        Until(() => election.Cluster.Leader is { HasCommittedInTerm: true });
        Press("p");
        Until(() => election.Cluster.Nodes.All(node => node.Values().GetValueOrDefault("a") == "1"));
        Assert.Contains(election.Cluster.Events, said => said.Text == "Entry 2 “a=1” is committed.");
    }

    [Fact]
    public void A_killed_leader_is_replaced_and_rejoins_as_a_follower()
    {
        var old = Lead();
        Press("pk");
        Assert.False(old.IsRunning);
        Until(() => election.Cluster.Leader is { HasCommittedInTerm: true } other && other != old);
        Press("r");
        Until(() => !old.IsLeader && old.Term == election.Cluster.Leader?.Term && old.Log.Count == election.Cluster.Leader.Log.Count);
    }

    [Fact]
    public void A_minority_partition_commits_nothing_and_logs_converge_after_it()
    {
        var old = Lead();
        Press("x");
        var before = old.Commit;
        Press("p");
        Until(() => election.Cluster.Leader is { HasCommittedInTerm: true } other && other != old);
        Assert.Equal(before, old.Commit);
        Press("x");
        Until(() => election.Cluster.Nodes.All(node => node.Commit == election.Cluster.Leader!.Commit && node.Log.SequenceEqual(election.Cluster.Leader.Log)));
        Assert.DoesNotContain("a", old.Values().Keys);
    }

    [Fact]
    public void Leadership_is_transferred_to_the_selected_node()
    {
        var old = Lead();
        Choose(old.Number % 5);
        Press("l");
        Until(() => election.Cluster.Nodes[election.Selected].IsLeader && election.Cluster.Nodes[election.Selected] != old);
    }

    [Fact]
    public void Pause_stops_time_and_step_advances_one_step()
    {
        Press(" ");
        election.Frame();
        Assert.Equal(0, election.Cluster.Now);
        Press("s");
        Assert.Equal(1, election.Cluster.Now);
    }

    [Theory]
    [InlineData('q', false)]
    [InlineData('\x3', false)]
    [InlineData('z', true)]
    [InlineData('9', true)]
    public void Only_quit_keys_end_the_demo(char letter, bool goesOn) => Assert.Equal(goesOn, election.Press(Key(letter)));

    [Fact]
    [CheckTier]
    public void Random_keys_never_crash_the_demo()
    {
        foreach (var seed in Search.Rounds(20))
        {
            var random = new Random(seed);
            var played = new LiveElection(random.Next(3, 10), seed);
            for (var pressed = 0; pressed < 300; pressed++)
            {
                played.Press(Key("123456789krchxptls s+-?"[random.Next(23)]));
                for (var frame = random.Next(20); frame > 0; frame--)
                    played.Frame();
                ElectionView.Draw(played, random.Next(1, 210), random.Next(1, 60));
            }
        }
    }

    [Theory]
    [InlineData(60, 20)]
    [InlineData(80, 24)]
    [InlineData(200, 50)]
    public void The_view_shows_every_node_the_keys_and_the_leader(int width, int height)
    {
        var leader = Lead();
        var rows = ElectionView.Draw(election, width, height).Rows();
        Assert.Equal(height, rows.Length);
        Assert.All(rows, row => Assert.True(row.Length <= width));
        var text = string.Join('\n', rows);
        Assert.Contains($"node {leader.Number} leads in term {leader.Term}", text, StringComparison.Ordinal);
        Assert.Contains("q quit", text, StringComparison.Ordinal);
        Assert.Equal(4, text.Split("Follower").Length - 1);
    }

    [Fact]
    public void A_too_small_terminal_shows_the_required_size() =>
        Assert.Contains("needs 60 columns and 20 rows", ElectionView.Draw(election, 59, 24).Rows()[0], StringComparison.Ordinal);

    [Fact]
    public void Only_changed_cells_are_written()
    {
        var before = ElectionView.Draw(election, 80, 24);
        Assert.Equal("", GridDiff.Between(before, ElectionView.Draw(election, 80, 24), hasColour: true));
        Press("2");
        var difference = GridDiff.Between(before, ElectionView.Draw(election, 80, 24), hasColour: true);
        Assert.Contains('2', difference);
        Assert.True(difference.Length < 500, difference);
        Assert.DoesNotContain("\e[2J", difference, StringComparison.Ordinal);
    }

    private Lab.World.Node Lead()
    {
        Until(() => election.Cluster.Leader is { HasCommittedInTerm: true });
        Choose(election.Cluster.Leader!.Number - 1);
        return election.Cluster.Leader;
    }

    private void Choose(int at) => Press(((char)('1' + at)).ToString());

    private void Press(string keys)
    {
        foreach (var letter in keys)
            Assert.True(election.Press(Key(letter)));
    }

    private void Until(Func<bool> reached)
    {
        for (var frames = 0; !reached(); frames++)
        {
            Assert.True(frames < 5000, "It was not reached.\n" + string.Join('\n', election.Cluster.Events));
            election.Frame();
        }
    }

    private static ConsoleKeyInfo Key(char letter) => new(letter, ConsoleKey.None, false, false, false);
}
