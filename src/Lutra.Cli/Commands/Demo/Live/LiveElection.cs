using Lutra.Lab.World;
using ToyNode = Lutra.Lab.World.Node;

namespace Lutra.Cli.Commands.Demo.Live;

/// <summary>
/// The state of the interactive election demo: selected node and speed. Independent of terminal and clock, so tests can
/// drive it.
/// </summary>
internal sealed class LiveElection
{
    private static readonly double[] Speeds = [0.125, 0.25, 0.5, 1, 2, 4, 8];

    private int speedAt = 3;
    private double owedSteps;
    private int proposals;

    public LiveElection(int nodes, int seed)
    {
        Cluster = new Cluster(seed, nodes);
        Cluster.Tell(0, "All start as followers. The first to time out asks for votes.");
    }

    public Cluster Cluster { get; }

    /// <summary>Index of the node that the keys act on.</summary>
    public int Selected { get; private set; }

    public bool IsPaused { get; private set; }

    public bool ShowsHelp { get; private set; }

    /// <summary>Steps per frame.</summary>
    public double Speed => Speeds[speedAt];

    private ToyNode Chosen => Cluster.Nodes[Selected];

    /// <summary>Advances time by one frame.</summary>
    public void Frame()
    {
        if (IsPaused || ShowsHelp)
            return;
        for (owedSteps += Speed; owedSteps >= 1; owedSteps--)
            Cluster.Step();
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
            case 'k': Cluster.Do(new Kill(Chosen.Number)); break;
            case 'r': Cluster.Do(new Start(Chosen.Number)); break;
            case 'c': Cluster.Do(new Split([Chosen.Number])); break;
            case 'h': Connect(); break;
            case 'x': SplitOrHeal(); break;
            case 'p': Propose(); break;
            case 't': TimeOut(); break;
            case 'l': Cluster.Do(new HandOver(Chosen.Number)); break;
            case ' ': IsPaused = !IsPaused; break;
            case 's':
                IsPaused = true;
                Cluster.Step();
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

    private void Connect()
    {
        foreach (var other in Cluster.Nodes)
            Cluster.Network.Set(Chosen.Number, other.Number, LineState.Normal);
        Cluster.Tell(Chosen.Number, $"n{Chosen.Number} is connected.");
    }

    private void SplitOrHeal()
    {
        if (Cluster.Nodes.Any(Cluster.IsCutOff))
        {
            Cluster.Do(new Heal());
            return;
        }

        // The leader goes to the minority, which shows that it can no longer commit.
        var (first, size) = ((Cluster.Leader ?? Chosen).Number - 1, Cluster.Nodes.Count);
        Cluster.Do(new Split([.. Enumerable.Range(first, (size - 1) / 2).Select(at => (at % size) + 1)]));
    }

    // Through the selected node if it believes that it leads, which shows what a deposed leader can do.
    private void Propose()
    {
        var key = (char)('a' + (proposals++ % 6));
        Cluster.Do(new Put(Chosen.IsLeader ? Chosen.Number : Put.ToLeader, $"{key}={proposals}"));
    }

    private void TimeOut()
    {
        Cluster.Do(new TimeOut(Chosen.Number));
        Cluster.Tell(Chosen.Number, Chosen is { IsRunning: true, IsLeader: false }
            ? $"The election timer of n{Chosen.Number} expires. Nodes that still have a leader will not vote for it."
            : $"n{Chosen.Number} has no election timer: it {(Chosen.IsLeader ? "leads" : "is down")}.");
    }
}
