using System.Text;

namespace Lutra.Raft.Tests.Harness;

/// <summary>Short names for common steps.</summary>
internal static class ClusterSteps
{
    /// <summary>Entries 1, 2, ... with these terms. The payload names the position, so equal positions have equal bytes.</summary>
    public static IReadOnlyList<Entry> LogOf(params IReadOnlyList<int> terms) =>
        [.. terms.Select((term, at) => EntryAt(at + 1, term))];

    public static Entry EntryAt(int index, int term, string? command = null) => new(
        new LogIndex((ulong)index), new Term((ulong)term), EntryKind.Command, Encoding.UTF8.GetBytes(command ?? $"e{index}@{term}"));

    public static LogPosition At(int index, int term) => new(new LogIndex((ulong)index), new Term((ulong)term));

    public static LogIndex Index(int index) => new((ulong)index);

    /// <summary>A node that starts with this term, vote and log.</summary>
    public static TestNode Add(
        this TestCluster cluster, int number, Configuration configuration, int term, IReadOnlyList<Entry> log, int? vote = null) =>
        cluster.Add(number, new ModelDisk(
            configuration, new HardState(new Term((ulong)term), vote is { } to ? TestCluster.IdOf(to) : null), LogPosition.Zero, log));

    /// <summary>Ticks only this node until its election timeout passes.</summary>
    public static void Campaign(this TestCluster cluster, int number)
    {
        var before = cluster[number].Status;
        for (var ticks = 0; ticks <= 2 * cluster.Options.ElectionTicks; ticks++)
        {
            cluster.Tick(number);
            var status = cluster[number].Status;
            if (status.Term > before.Term || (status.Role is not (RoleName.Follower or RoleName.Leader) && before.Role == RoleName.Follower)
                || cluster.Network.Pool.Any(message => message is PreVoteRequest or VoteRequest && message.From == status.Id))
            {
                return;
            }
        }

        throw new SafetyException($"n{number} does not campaign:{Environment.NewLine}{cluster.Trace.Recent()}");
    }

    /// <summary>Makes this node the leader: the others' election timeouts pass while nothing from the current leader arrives.</summary>
    public static void Elect(this TestCluster cluster, int number)
    {
        // Its first attempts may only tell it the term of the others.
        for (var attempts = 0; attempts < 3 && (attempts == 0 || cluster[number].Status.Role != RoleName.Leader); attempts++)
        {
            cluster.ExpireElectionTimeouts([.. cluster.Up.Select(node => node.Number).Where(other => other != number)]);
            cluster.Campaign(number);
            cluster.Settle();
        }

        Assert.Equal(RoleName.Leader, cluster[number].Status.Role);
    }

    /// <summary>The election timeouts of these nodes pass, and their messages are lost.</summary>
    public static void ExpireElectionTimeouts(this TestCluster cluster, params IReadOnlyList<int> numbers)
    {
        for (var ticks = 0; ticks < cluster.Options.ElectionTicks; ticks++)
        {
            cluster.Tick(numbers);
        }

        foreach (var message in cluster.Network.TakeAll(MessageFilter.Any))
        {
            cluster.Lose(message);
        }
    }

    /// <summary>Campaigns through the pre-vote. The requests for real votes are in transit, or wait for the candidate's disk.</summary>
    public static void WinPreVote(this TestCluster cluster, int number)
    {
        cluster.Campaign(number);
        cluster.DeliverRound(MessageFilter.Of<PreVoteRequest>(from: number));
        cluster.DeliverRound(MessageFilter.Of<PreVoteReply>(to: number));
    }

    /// <summary>Delivers until no message is left that this filter lets through.</summary>
    public static void SettleOnly(this TestCluster cluster, Func<Message, bool> passes)
    {
        while (cluster.Network.Deliverable.FirstOrDefault(passes) is { } message)
        {
            cluster.Deliver(message);
        }
    }

    /// <summary>Ticks every node and delivers everything possible, this many times.</summary>
    public static void Run(this TestCluster cluster, int ticks)
    {
        for (; ticks > 0; ticks--)
        {
            cluster.Tick();
            cluster.Settle();
        }
    }

    /// <summary>Like <see cref="Run"/>, until the condition holds, which it must within this many election timeouts.</summary>
    public static int RunUntil(this TestCluster cluster, Func<bool> condition, int electionTimeoutsMax = 20)
    {
        for (var ticks = 0; ticks <= electionTimeoutsMax * cluster.Options.ElectionTicks; ticks++)
        {
            if (condition())
            {
                return ticks;
            }

            cluster.Run(1);
        }

        throw new SafetyException(
            $"It did not happen within {electionTimeoutsMax} election timeouts. The last steps:{Environment.NewLine}{cluster.Trace.Recent()}");
    }

    /// <summary>Runs until one of these nodes (default: any) leads and has committed in its term.</summary>
    public static TestNode RunUntilLeader(this TestCluster cluster, int electionTimeoutsMax = 20, params IReadOnlyList<int> among)
    {
        TestNode? leader = null;
        cluster.RunUntil(
            () =>
            {
                leader = cluster.Up.FirstOrDefault(node => (among.Count == 0 || among.Contains(node.Number))
                    && node.Status is { Role: RoleName.Leader, CommittedInTerm: true });
                return leader is not null;
            },
            electionTimeoutsMax);
        return leader!;
    }

    public static void Cut(this TestCluster cluster, int from, int to) =>
        cluster.Network.Cut(TestCluster.IdOf(from), TestCluster.IdOf(to));

    public static void CutBoth(this TestCluster cluster, int one, int other)
    {
        cluster.Cut(one, other);
        cluster.Cut(other, one);
    }

    /// <summary>Cuts every link between the two groups.</summary>
    public static void Partition(this TestCluster cluster, IEnumerable<int> one, IReadOnlyList<int> other)
    {
        foreach (var left in one)
        {
            foreach (var right in other)
            {
                cluster.CutBoth(left, right);
            }
        }
    }

    public static void Isolate(this TestCluster cluster, int number) =>
        cluster.Partition([number], [.. cluster.Nodes.Select(node => node.Number).Where(other => other != number)]);

    public static void Heal(this TestCluster cluster)
    {
        cluster.Network.MendAll();
        cluster.Network.Release();
    }

    public static void Kill(this TestCluster cluster, int number) => cluster[number].Kill();

    public static void CutPower(this TestCluster cluster, int number) => cluster[number].CutPower();

    public static void Restart(this TestCluster cluster, int number) => cluster[number].Start();

    /// <summary>Proposes these commands in order. Each must be appended.</summary>
    public static void ProposeAll(this TestCluster cluster, int number, params IReadOnlyList<string> commands)
    {
        foreach (var command in commands)
        {
            Assert.Equal(ProposeOutcome.Appended, cluster.Propose(number, command).Outcome);
        }
    }

    /// <summary>The commands that this node has applied, in order.</summary>
    public static IReadOnlyList<string> Applied(this TestCluster cluster, int number) => [.. cluster[number].State.Commands];

    /// <summary>Messages of one kind in transit.</summary>
    public static IReadOnlyList<T> OnTheWay<T>(this TestCluster cluster, int? from = null, int? to = null) where T : Message =>
        [.. cluster.Network.Pool.Where(MessageFilter.Of<T>(from, to).Matches).Cast<T>()];

    public static FollowerStatus ViewOf(this TestCluster cluster, int leader, int follower) =>
        cluster[leader].Status.Followers.Single(view => view.Node == TestCluster.IdOf(follower));
}
