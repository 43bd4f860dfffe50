using ToyNode = Lutra.Lab.World.Node;

namespace Lutra.Cli.Commands.Demo.View;

/// <summary>The store of a node in the demo, whose commands are <c>KEY=VALUE</c>.</summary>
internal static class CommittedValues
{
    public static SortedDictionary<string, string> Values(this ToyNode node)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in node.Log.Take(node.Commit))
        {
            if (ToyNode.Describe(entry).Split('=') is [var key, var value])
                values[key] = value;
        }

        return values;
    }
}
