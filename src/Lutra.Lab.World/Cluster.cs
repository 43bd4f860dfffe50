using Lutra.Raft;

namespace Lutra.Lab.World;

/// <summary>
/// Some nodes and the network between them. Time goes in steps; the same seed and the same actions at the same steps give the same run.
/// </summary>
public sealed class Cluster
{
    /// <summary>The size of the cluster in a browser, and so in links and stories.</summary>
    public const int NodeCount = 5;

    /// <summary>Steps between two ticks of a node.</summary>
    private const int TickSteps = 10;

    private readonly Network network;
    private readonly Node[] nodes;
    private readonly List<ClusterEvent> events = [];
    private readonly List<int> moments = [0];
    private readonly ChangeReporter reporter;

    public Cluster(int seed, int size = NodeCount)
    {
        var numbers = Enumerable.Range(1, size);
        var everyone = new Configuration(numbers.Select(number => Member(number, MemberRole.Voter)), []);
        network = new Network(new Random(seed), size);
        nodes = [.. numbers.Select(number => new Node(number, everyone, seed))];
        reporter = new ChangeReporter(this, Tell);
    }

    public int Now { get; private set; }

    public IReadOnlyList<Node> Nodes => nodes;

    public Network Network => network;

    /// <summary>What is worth telling, oldest first.</summary>
    public IReadOnlyList<ClusterEvent> Events => events;

    /// <summary>The steps at which there is something to see: a message other than a heartbeat arrives, or more happens.</summary>
    public IReadOnlyList<int> Moments => moments;

    /// <summary>The leader of the latest term, if there is one.</summary>
    public Node? Leader => nodes.Where(node => node.IsLeader).MaxBy(node => node.Term);

    public Node this[int number] => nodes[number - 1];

    /// <summary>Whether the node has lost its links to a majority.</summary>
    public bool IsCutOff(Node node) => nodes.Count(other => network.Line(node.Number, other.Number) != LineState.Cut) <= nodes.Length / 2;

    /// <summary>One unit of time: messages arrive, then nodes tick, each at its own time.</summary>
    public void Step()
    {
        Now++;
        foreach (var packet in network.TakeArrived(Now))
        {
            if (packet.Message is not (Heartbeat or HeartbeatReply))
                Mark();
            this[packet.To].Receive(packet.Message);
            Work(this[packet.To]);
        }

        foreach (var node in nodes)
        {
            if ((Now + 2 * node.Number) % TickSteps != 0)
                continue;
            node.Tick();
            Work(node);
        }
    }

    public void Do(UserAction action)
    {
        switch (action)
        {
            case Kill { Node: var number } when this[number].IsRunning:
                this[number].Kill();
                network.Forget(number);
                Tell(number, $"n{number} loses power.");
                reporter.Report(this[number]);
                break;
            case Start { Node: var number } when !this[number].IsRunning:
                this[number].Start();
                Tell(number, $"n{number} starts, with what is on its disk.");
                reporter.Report(this[number]);
                break;
            case SetLine line:
                SetLine(line);
                break;
            case Split split:
                foreach (var one in split.Side)
                {
                    foreach (var other in Others(split.Side))
                        network.Set(one, other, LineState.Cut);
                }

                Tell(0, $"The network splits: {Names(split.Side)} | {Names(Others(split.Side))}.");
                break;
            case Heal:
                foreach (var one in nodes)
                {
                    foreach (var other in nodes)
                        network.Set(one.Number, other.Number, LineState.Normal);
                }

                Tell(0, "All links are restored.");
                break;
            case Put put:
                var taker = put.Node == Put.ToLeader ? Leader ?? nodes[0] : this[put.Node];
                Answer(taker, put.Text, taker.Put(put.Text));
                break;
            case TimeOut { Node: var number }:
                this[number].TimeOut();
                break;
            case ChangeVoters change:
                var asked = Leader ?? nodes[0];
                Answer(asked, $"voters {Names(change.Voters)}", asked.ChangeMembers(Members(change.Voters)));
                break;
            case HandOver { Node: var number }:
                HandOver(number);
                break;
        }
    }

    /// <summary>Adds an event.</summary>
    /// <param name="node">0 if it concerns no single node.</param>
    public void Tell(int node, string text)
    {
        events.Add(new ClusterEvent(Now, node, text));
        Mark();
    }

    private Member[] Members(IReadOnlyList<int> voters) =>
        [.. nodes.Select(node => Member(node.Number, voters.Contains(node.Number) ? MemberRole.Voter : MemberRole.Learner))];

    private static Member Member(int number, MemberRole role) =>
        new(new MemberId((ulong)number), new NodeId((ulong)number), $"n{number}", "", "", role);

    private int[] Others(IReadOnlyList<int> side) => [.. Enumerable.Range(1, nodes.Length).Except(side)];

    private static string Names(IEnumerable<int> numbers) => string.Join(" ", numbers.Select(number => $"n{number}"));

    private void SetLine(SetLine line)
    {
        network.Set(line.One, line.Other, line.State);
        var state = line.State switch
        {
            LineState.Cut => "cut",
            LineState.Slow => "slow",
            _ => "normal",
        };
        Tell(0, $"The link between n{line.One} and n{line.Other} is {state}.");
    }

    private void HandOver(int number)
    {
        if (Leader is not { } leader)
        {
            Tell(0, "There is no leader to transfer from.");
            return;
        }

        Tell(leader.Number, leader.Number == number ? $"n{number} is already the leader."
            : leader.HandOver(number) ? $"n{leader.Number} hands leadership to n{number}, which campaigns once its log is complete."
            : $"n{leader.Number} cannot hand leadership to n{number} now.");
        Work(leader);
    }

    private void Answer(Node node, string what, ProposeResult? result)
    {
        var number = node.Number;
        var refuses = $"n{number} refuses “{what}”";
        Tell(number, result switch
        {
            null => $"n{number} is down and cannot accept “{what}”.",
            { Outcome: ProposeOutcome.Appended } appended => $"n{number} accepts “{what}” as entry {appended.Position.Index.Value}.",
            { Outcome: ProposeOutcome.NotLeader } when node.Leader != 0 => $"{refuses}: n{node.Leader} leads.",
            { Outcome: ProposeOutcome.NotLeader } => $"{refuses}: it knows no leader.",
            { Outcome: ProposeOutcome.ConfigurationPending } =>
                $"{refuses}: another change is under way, or its term has no committed entry yet.",
            { Outcome: ProposeOutcome.ConfigurationInvalid, Reason: var reason } => $"{refuses}: {reason}.",
            _ => $"{refuses} for now.",
        });
        Work(node);
    }

    private void Work(Node node)
    {
        node.Work(message => network.Send(message, Now));
        reporter.Report(node);
    }

    private void Mark()
    {
        if (moments[^1] != Now)
            moments.Add(Now);
    }
}

/// <summary>An event for the log; <paramref name="Node"/> is 0 if it concerns the network.</summary>
public readonly record struct ClusterEvent(int Time, int Node, string Text);
