using System.Globalization;
using System.Text;
using Lutra.Cli.Output;
using Lutra.Raft;

namespace Lutra.Cli.Commands.Demo.Live;

/// <summary>
/// The state of the interactive election demo: selected node, speed and recent events. Independent of terminal and clock, so tests can
/// drive it.
/// </summary>
internal sealed class LiveElection
{
    private const int EventsMax = 64;
    private const int ElectionTicks = 80;
    private const int HeartbeatTicks = 25;
    private static readonly double[] Speeds = [0.125, 0.25, 0.5, 1, 2, 4, 8];

    private readonly Dictionary<NodeId, (RoleName Role, Term Term)> known = [];
    private readonly List<string> events = [];
    private int speedAt = 3;
    private double owedTicks;
    private int proposals;
    private ulong committed;

    public LiveElection(int nodes, int seed)
    {
        // Slow enough to follow by eye. Latencies differ per pair, so that replies arrive one after the other.
        var options = new RaftOptions { ElectionTicks = ElectionTicks, HeartbeatTicks = HeartbeatTicks };
        Cluster = new DemoCluster(nodes, seed, options, static (from, to) => 12 + (int)(from.Value * to.Value % 5), Report);
        foreach (var node in Cluster.Nodes)
            known[node.Id] = (node.Core.Role, node.Core.Term);
        AddEvent("All start as followers. The first to time out asks for votes.");
    }

    public DemoCluster Cluster { get; }

    /// <summary>Index of the node that the keys act on.</summary>
    public int Selected { get; private set; }

    public bool IsPaused { get; private set; }

    public bool ShowsHelp { get; private set; }

    /// <summary>Ticks per frame.</summary>
    public double Speed => Speeds[speedAt];

    /// <summary>Recent events, oldest first.</summary>
    public IReadOnlyList<string> Events => events;

    private DemoNode Chosen => Cluster.Nodes[Selected];

    /// <summary>Advances time by one frame.</summary>
    public void Frame()
    {
        if (IsPaused || ShowsHelp)
            return;
        for (owedTicks += Speed; owedTicks >= 1; owedTicks--)
            Tick();
    }

    /// <summary>Handles a key. Returns false if the key ends the demo.</summary>
    public bool Press(ConsoleKeyInfo key)
    {
        var letter = char.ToLowerInvariant(key.KeyChar);
        if (letter is 'q' or '\x3' or '\x4')
            return false;
        if (ShowsHelp)
        {
            ShowsHelp = false;
            return true;
        }

        switch (letter)
        {
            case >= '1' and <= '9' when letter - '1' < Cluster.Nodes.Count:
                Selected = letter - '1';
                break;
            case 'k': Kill(); break;
            case 'r': Revive(); break;
            case 'c': Cut(); break;
            case 'h': Heal(); break;
            case 'x': Split(); break;
            case 'p': Propose(); break;
            case 't': TimeOut(); break;
            case 'l': HandOver(); break;
            case ' ': IsPaused = !IsPaused; break;
            case 's':
                IsPaused = true;
                Tick();
                break;
            case '+' or '=': speedAt = Math.Min(speedAt + 1, Speeds.Length - 1); break;
            case '-' or '_': speedAt = Math.Max(speedAt - 1, 0); break;
            case '?': ShowsHelp = true; break;
            default: Move(key.Key); break;
        }

        return true;
    }

    private void Move(ConsoleKey key)
    {
        var by = key is ConsoleKey.RightArrow or ConsoleKey.DownArrow or ConsoleKey.Tab ? 1 : key is ConsoleKey.LeftArrow or ConsoleKey.UpArrow ? -1 : 0;
        Selected = (Selected + by + Cluster.Nodes.Count) % Cluster.Nodes.Count;
    }

    private void Kill()
    {
        if (Chosen.IsDown)
        {
            AddEvent($"Node {Chosen.Id} is already down; r restarts it.");
            return;
        }

        Chosen.Kill();
        AddEvent($"Node {Chosen.Id} is killed. Its term, its vote and its log are on its disk.");
    }

    private void Revive()
    {
        if (!Chosen.IsDown)
        {
            AddEvent($"Node {Chosen.Id} is alive.");
            return;
        }

        Chosen.Revive();
        known[Chosen.Id] = (Chosen.Core.Role, Chosen.Core.Term);
        AddEvent($"Node {Chosen.Id} starts again with what its disk holds: term {Chosen.Term.Value}, {Plural.Of(Chosen.Log.Count, "entry", "entries")}.");
    }

    private void Cut()
    {
        Cluster.Cut(Chosen);
        AddEvent($"Node {Chosen.Id} is cut off: it neither sends nor receives.");
    }

    private void Heal()
    {
        Cluster.Heal(Chosen);
        AddEvent($"Node {Chosen.Id} is connected.");
    }

    private void Split()
    {
        if (Cluster.Nodes.Any(Cluster.IsCut))
        {
            foreach (var node in Cluster.Nodes)
                Cluster.Heal(node);
            AddEvent("All nodes are connected again.");
            return;
        }

        // The leader goes to the minority, which shows that it can no longer commit.
        var first = Cluster.Leader ?? Chosen;
        var start = Cluster.Nodes.Select((node, at) => (node, at)).First(each => each.node == first).at;
        DemoNode[] few = [.. Enumerable.Range(start, (Cluster.Nodes.Count - 1) / 2).Select(at => Cluster.Nodes[at % Cluster.Nodes.Count])];
        Cluster.Split(few);
        AddEvent($"The network splits: {string.Join(" and ", few.Select(node => $"node {node.Id}"))} on one side, {Cluster.Nodes.Count - few.Length} on the other.");
    }

    /// <summary>
    /// Writes through the selected node if it believes that it leads, which shows what a deposed leader can do; otherwise through the
    /// leader.
    /// </summary>
    private void Propose()
    {
        if ((Chosen.IsLeader ? Chosen : Cluster.Leader) is not { } leader)
        {
            AddEvent("A client wants to write, but there is no leader: it must wait.");
            return;
        }

        proposals++;
        var (key, value) = ((char)('a' + ((proposals - 1) % 6)), proposals);
        var answer = leader.Core.Propose(Encoding.UTF8.GetBytes($"put {key} {value}"));
        AddEvent(answer.Outcome == ProposeOutcome.Appended
            ? $"A client asks node {leader.Id} to put {key}={value}: entry {answer.Position.Index.Value} of term {answer.Position.Term.Value}, not yet committed."
            : $"A client asks node {leader.Id} to put {key}={value}: refused, {answer.Outcome}.");
    }

    private void TimeOut()
    {
        if (Chosen.IsDown || Chosen.IsLeader)
        {
            AddEvent(Chosen.IsDown ? $"Node {Chosen.Id} is dead: it has no timer." : $"Node {Chosen.Id} leads: a leader has no election timer.");
            return;
        }

        Chosen.Core.Campaign();
        AddEvent($"Node {Chosen.Id}'s election timer expires. Nodes that still have a leader will not vote for it.");
    }

    private void HandOver()
    {
        if (Cluster.Leader is not { } leader)
            AddEvent("There is no leader to transfer from.");
        else if (leader.Core.TransferLeadership(Chosen.Id))
            AddEvent($"Node {leader.Id} hands leadership to node {Chosen.Id}: once its log is complete, it is told to campaign.");
        else
            AddEvent(leader == Chosen ? $"Node {leader.Id} is already the leader; choose "
                + "another." : $"Node {leader.Id} is already transferring "
                + "leadership.");
    }

    private void Tick()
    {
        Cluster.Tick();
        foreach (var node in Cluster.Nodes.Where(node => !node.IsDown))
        {
            var now = (node.Core.Role, node.Core.Term);
            if (known[node.Id] != now)
                Report(node, known[node.Id].Role);
            known[node.Id] = now;
        }

        var commit = Cluster.Nodes.Max(node => node.Commit);
        if (commit <= committed)
            return;
        committed = commit;
        AddEvent($"Entry {commit} is committed: a majority has it on its disk.");
    }

    private void Report(DemoNode node, RoleName before)
    {
        var said = node.Core.Role switch
        {
            RoleName.PreCandidate => $"Node {node.Id} timed out: would others vote for it in term {node.Term.Next.Value}?",
            RoleName.Candidate => $"Node {node.Id} campaigns in term {node.Term.Value} and votes for itself.",
            RoleName.Leader => $"Node {node.Id} has a majority: it leads in term {node.Term.Value}.",
            _ when before == RoleName.Leader => $"Node {node.Id} steps down: {(node.Core.Term > known[node.Id].Term ? $"it heard of term {node.Term.Value}" : "it lost contact with the majority")}.",
            _ when before is RoleName.Candidate or RoleName.PreCandidate => $"Node {node.Id} is a follower again, in term {node.Term.Value}.",
            _ => null,
        };
        if (said is not null)
            AddEvent(said);
    }

    private void Report(Message message, bool arrives)
    {
        if (message is VoteReply reply && arrives)
            AddEvent($"Node {reply.From} {(reply.Granted ? "votes for" : "does not vote for")} node {reply.To} in term {reply.Term.Value}.");
    }

    private void AddEvent(string text)
    {
        if (events.Count == EventsMax)
            events.RemoveAt(0);
        events.Add($"{Cluster?.Now.ToString(CultureInfo.InvariantCulture) ?? "0",5}  {text}");
    }
}
