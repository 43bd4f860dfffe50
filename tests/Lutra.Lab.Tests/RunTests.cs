using Lutra.Lab.World;
using Lutra.Raft;

namespace Lutra.Lab.Tests;

public sealed class RunTests
{
    [Fact]
    public void The_same_seed_and_actions_give_the_same_run()
    {
        Assert.Equal(Told(Eventful(7)), Told(Eventful(7)));
        Assert.NotEqual(Told(Eventful(7)), Told(Eventful(8)));
    }

    [Fact]
    public void A_link_repeats_the_run()
    {
        var run = Eventful(42);

        var read = RunLink.Read(RunLink.Write(run))!;

        Assert.Equal((run.Now, Told(run)), (read.Now, Told(read)));
        Assert.Equal(RunLink.Write(run), RunLink.Write(read));
    }

    [Fact]
    public void Going_back_undoes_and_going_on_repeats()
    {
        var run = Eventful(3);
        var (end, told) = (run.Now, Told(run));

        run.GoTo(800);
        Assert.NotEqual(told, Told(run));

        run.GoTo(end);
        Assert.Equal(told, Told(run));
    }

    [Fact]
    public void A_step_ends_at_the_next_arrival_and_does_not_run_away_in_quiet_times()
    {
        var run = new Run(1);
        run.Do(new TimeOut(1));
        run.StepToNext();
        Assert.Equal(RoleName.PreCandidate, run.Cluster[1].Role);
        var asked = run.Now;
        run.StepToNext();
        Assert.InRange(run.Now, asked + 8, asked + 12);
        run.Back();
        Assert.Equal(asked, run.Now);

        run.GoTo(1_000);
        run.StepToNext();
        Assert.Equal(1_000 + Run.QuietStepsMax, run.Now);
        run.Back();
        Assert.Equal(1_000, run.Now);
    }

    [Fact]
    public void Doing_something_in_the_past_drops_what_came_later()
    {
        var run = Eventful(3);

        run.GoTo(350);
        run.Do(new Heal());

        Assert.Equal(new Heal(), run.Actions[^1].Action);
        Assert.Equal(350, run.Actions[^1].Time);
    }

    [Fact]
    public void A_run_and_its_actions_are_limited()
    {
        var run = new Run(1);
        for (var i = 0; i < Run.ActionsMax; i++)
            Assert.True(run.Do(new Heal()));

        Assert.False(run.Do(new Heal()));
        run.GoTo(int.MaxValue);
        Assert.Equal(Run.StepsMax, run.Now);
    }

    [Theory]
    [InlineData("")]
    [InlineData("at=1")]
    [InlineData("seed=-1")]
    [InlineData("seed=1000000")]
    [InlineData("seed=1&seed=2")]
    [InlineData("seed=1&at=12001")]
    [InlineData("seed=1&do=5.kill.6")]
    [InlineData("seed=1&do=5.kill.0")]
    [InlineData("seed=1&do=5.kill.12")]
    [InlineData("seed=1&do=5.cut.11")]
    [InlineData("seed=1&do=5.split.")]
    [InlineData("seed=1&do=5.put.1.")]
    [InlineData("seed=1&do=5.put.1.12345678901234567")]
    [InlineData("seed=1&do=5.explode")]
    [InlineData("seed=1&do=9.heal,5.heal")]
    public void A_link_that_breaks_a_rule_is_refused(string link) => Assert.Null(RunLink.Read(link));

    [Fact]
    public void A_link_that_is_too_long_is_refused()
    {
        Assert.Null(RunLink.Read("seed=1&do=" + string.Join(',', Enumerable.Repeat("1.heal", Run.ActionsMax + 1))));
        Assert.Null(RunLink.Read("seed=1&x=" + new string('x', RunLink.LengthMax)));
    }

    /// <summary>Random actions never break a rule of the core, and committed entries never differ.</summary>
    [Fact]
    public void Whatever_the_user_does_committed_entries_are_the_same_everywhere()
    {
        foreach (var seed in Search.Rounds(40))
        {
            var random = new Random(seed);
            var run = new Run(seed);
            for (var i = 0; i < 60; i++)
            {
                run.Do(AnyAction(random));
                run.GoTo(run.Now + random.Next(0, 120));
                var longest = run.Cluster.Nodes.MaxBy(node => node.Commit)!;
                Assert.All(run.Cluster.Nodes, node => Assert.Equal(Committed(longest).Take(node.Commit), Committed(node)));
            }
        }
    }

    private static UserAction AnyAction(Random random)
    {
        var (one, other) = (random.Next(1, 6), random.Next(1, 5));
        if (other == one)
            other = 5;
        return random.Next(9) switch
        {
            0 => new Kill(one),
            1 or 2 => new Start(one),
            3 => new SetLine(one, other, (LineState)random.Next(3)),
            4 => new Split([one, other]),
            5 => new Heal(),
            6 => new TimeOut(one),
            7 => new ChangeVoters([.. Enumerable.Range(1, 5).Where(_ => random.Next(3) > 0).DefaultIfEmpty(1)]),
            _ => new Put(random.Next(0, 6), $"x={random.Next(100)}"),
        };
    }

    private static IEnumerable<LogPosition> Committed(Node node) => node.Log.Take(node.Commit).Select(entry => entry.Position);

    private static Run Eventful(int seed)
    {
        var run = new Run(seed);
        run.GoTo(400);
        run.Do(new Put(Put.ToLeader, "a.b,c=1&2"));
        run.Do(new SetLine(1, 2, LineState.Slow));
        run.GoTo(450);
        run.Do(new Kill(run.Cluster.Leader?.Number ?? 1));
        run.GoTo(900);
        run.Do(new Split([1, 4]));
        run.Do(new TimeOut(2));
        run.GoTo(1200);
        return run;
    }

    private static string Told(Run run) => string.Join("\n", run.Cluster.Events);
}
