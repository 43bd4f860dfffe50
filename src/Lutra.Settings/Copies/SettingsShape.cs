using Lutra.Settings.Documents;
using Lutra.Settings.Review;

namespace Lutra.Settings.Copies;

/// <summary>
/// The values, sections and lists that the readers of a folder see, whichever way its keys are spelled. Decides which keys can be added
/// without changing what those mean.
/// </summary>
internal sealed class SettingsShape
{
    private readonly int folderLength;
    private readonly Node root = new();
    private readonly HashSet<string> added = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="names">The keys of the folder.</param>
    public SettingsShape(string folder, IEnumerable<string> names)
    {
        folderLength = folder.Length;
        foreach (var name in names)
            PartsOf(name).Aggregate(root, static (node, part) => node.ChildOrNew(part)).IsValue = true;
    }

    /// <summary>What a missing key of the folder would change, such as "extend a list"; null if it can be added.</summary>
    /// <remarks>Pass keys in their order, in which a list begins with its element 0.</remarks>
    public string? TryAdd(string name)
    {
        const string Spelling = "add another spelling of a setting", Shape = "change the shape of a setting";
        var node = root;
        foreach (var part in PartsOf(name))
        {
            if (node.IsList)
                return "extend a list";
            node.IsListInSource |= part == "0" && node != root && !node.Children.ContainsKey(part);
            if (node.Children.GetValueOrDefault(part) is { } child)
                node = child;
            else if (node is { IsValue: true, Children.Count: 0 } or { IsListInSource: true })
                return Shape;
            else
                return added.Add(SettingNames.Spelling(name)) || ChangeReview.HasTwoSpellings(name) ? null : Spelling;
        }

        return !node.IsValue ? Shape : ChangeReview.HasTwoSpellings(name) ? null : Spelling;
    }

    private string[] PartsOf(string name) => SettingNames.Spelling(name[folderLength..]).Split("__", SettingsNode.DepthMax);

    private sealed class Node
    {
        private bool hasNames;

        public Dictionary<string, Node> Children { get; } = new(StringComparer.OrdinalIgnoreCase);

        public bool IsValue { get; set; }

        public bool IsListInSource { get; set; }

        // Numbers that do not begin with 0 are ids, such as those of users.
        public bool IsList => !hasNames && Children.ContainsKey("0");

        public Node ChildOrNew(string part)
        {
            hasNames |= !part.All(char.IsAsciiDigit);
            return Children.GetValueOrDefault(part) ?? (Children[part] = new Node());
        }
    }
}
