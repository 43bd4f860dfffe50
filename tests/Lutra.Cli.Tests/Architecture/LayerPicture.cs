namespace Lutra.Cli.Tests.Architecture;

/// <summary>
/// The picture of layers in docs/design/architecture.md. A line names siblings, indented by two spaces below their parent and followed by
/// two spaces and a description.
/// </summary>
internal static class LayerPicture
{
    private static readonly string Page = Path.Combine(Repository.Root(), "docs", "design", "architecture.md");

    // The line of each project and folder, by its path below "src/Lutra.".
    private static readonly Dictionary<string, int> lines = Read();

    public static IEnumerable<string> Paths => lines.Keys;

    /// <summary>The deepest project or folder of the picture that contains a folder.</summary>
    public static string LayerOf(string folder) =>
        lines.ContainsKey(folder) || !folder.Contains('/') ? folder : LayerOf(folder[..folder.LastIndexOf('/')]);

    /// <summary>Whether code in one layer may refer to another: that one must be the same, inside it, or on a lower line.</summary>
    public static bool Allows(string from, string to)
    {
        var (source, target) = (from.Split('/'), to.Split('/'));
        var shared = source.AsSpan().CommonPrefixLength(target);
        if (shared == source.Length || shared == target.Length)
            return shared == source.Length;
        return lines[string.Join('/', source[..(shared + 1)])] < lines[string.Join('/', target[..(shared + 1)])];
    }

    private static Dictionary<string, int> Read()
    {
        var picture = File.ReadLines(Page).SkipWhile(line => line != "## Layers")
            .SkipWhile(line => line != "```text").Skip(1).TakeWhile(line => line != "```");
        Dictionary<string, int> found = [];
        List<string> parents = [];
        foreach (var (number, line) in picture.Index())
        {
            var depth = (line.Length - line.TrimStart().Length) / 2;
            var names = line.TrimStart().Split("  ")[0].Split(" | ");
            parents = parents[..depth];
            foreach (var name in names)
                found.Add(string.Join('/', [.. parents, name]), number);
            parents.Add(names[0]);
        }

        return found;
    }
}
