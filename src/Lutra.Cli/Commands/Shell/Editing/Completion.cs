namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>The candidates for the word at the cursor.</summary>
/// <param name="Start">The position of the word in the line.</param>
/// <param name="Words">Sorted, with quotes if needed.</param>
internal sealed record Completion(int Start, IReadOnlyList<string> Words)
{
    public static readonly Completion None = new(0, []);

    /// <summary>The common prefix of all candidates.</summary>
    public string Common
    {
        get
        {
            var common = Words.Count == 0 ? "" : Words[0];
            foreach (var word in Words)
                common = common[..common.AsSpan().CommonPrefixLength(word)];

            // Do not split a surrogate pair.
            return common.Length > 0 && char.IsHighSurrogate(common[^1]) ? common[..^1] : common;
        }
    }
}
