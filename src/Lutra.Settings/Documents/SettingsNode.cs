namespace Lutra.Settings.Documents;

/// <summary>Settings as a tree, whatever the format of their file.</summary>
internal abstract record SettingsNode
{
    public const int DepthMax = 64;

    /// <summary>The most nodes of a document, also after its aliases are expanded.</summary>
    public const int CountMax = 100_000;

    /// <summary>Names the value of a key that also has keys below it.</summary>
    public const string OwnValue = "/";

    /// <summary>The line of its name in the file, or of the node itself if it has no name.</summary>
    public long Line { get; init; }

    /// <param name="Text">As it was spelled; null for a null.</param>
    /// <param name="Source">Where the file spells it, with its quotes. The offsets count bytes in JSON, and otherwise characters.</param>
    public sealed record Scalar(string? Text, Range Source = default) : SettingsNode;

    public sealed record Sequence(IReadOnlyList<SettingsNode> Items) : SettingsNode;

    public sealed record Mapping(IReadOnlyList<(string Name, SettingsNode Value)> Members) : SettingsNode;

    /// <summary>Refuses a node that is too deep, or one too many.</summary>
    public static void CheckBounds(long line, int depth, int count)
    {
        if (depth > DepthMax)
            throw SettingsDocument.Fault(line, $"settings can be nested at most {DepthMax} deep.");
        if (count > CountMax)
            throw SettingsDocument.Fault(line, $"the document has more than {CountMax} elements.", LutraError.TooLarge);
    }
}
