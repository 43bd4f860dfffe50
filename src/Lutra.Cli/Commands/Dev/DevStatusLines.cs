using Lutra.Cli.Commands.Shell;

namespace Lutra.Cli.Commands.Dev;

/// <summary>Prints a line when a node's role, term or health changes. Used when the output is not a terminal.</summary>
internal sealed class DevStatusLines(IShellOutput output) : IDevStatusView
{
    private readonly Dictionary<int, string> said = [];

    public void Show(IReadOnlyList<DevNodeState> states)
    {
        foreach (var state in states)
        {
            if (said.GetValueOrDefault(state.Node.Number) == state.ComparisonKey)
                continue;
            said[state.Node.Number] = state.ComparisonKey;
            output.WriteLine(state.ToString());
        }
    }

    public void Dispose()
    {
    }
}

internal interface IDevStatusView : IDisposable
{
    void Show(IReadOnlyList<DevNodeState> states);
}

/// <summary>A node and its last status, or null if it does not answer.</summary>
internal sealed record DevNodeState(DevNode Node, bool IsCut, NodeStatus? Status, bool IsSlow = false)
{
    /// <summary>Changes when the status line should be printed again.</summary>
    public string ComparisonKey => $"{Node.IsRunning} {IsCut} {IsSlow} {Status?.Role} {Status?.Term} {Status?.Health}";

    public override string ToString()
    {
        var place = $"node {Node.Number}  {Node.Address}  ";
        var health = IsCut ? $"CUT OFF (heal {Node.Number})" : IsSlow ? $"SLOW (heal {Node.Number})" : Status?.Health;
        return !Node.IsRunning ? $"{place}stopped (start {Node.Number}){(IsCut ? "  CUT OFF" : "")}"
            : Status is null ? $"{place}starting{(IsCut ? "  CUT OFF" : "")}"
            : $"{place}{Status.Role,-12}  term {Status.Term,-4} applied {Status.AppliedIndex,-7} {health}";
    }
}
