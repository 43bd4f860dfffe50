namespace Lutra.Cli.Input;

/// <summary>Finds the name that a mistyped or shortened word stands for.</summary>
internal static class Spelling
{
    /// <summary>Ignores case and leading dashes. Returns null if no name is near.</summary>
    public static string? Nearest(string typed, IEnumerable<string> names)
    {
        var word = typed.TrimStart('-').ToLowerInvariant();
        var editsMax = word.Length switch { < 2 => 0, < 6 => 1, _ => 2 };
        return names.Where(name => IsShortened(name) || (name.TrimStart('-').Length > 2 && EditsTo(name) <= editsMax)).MinBy(EditsTo);

        bool IsShortened(string name) => word.Length > 2 && name.TrimStart('-').StartsWith(word, StringComparison.Ordinal);

        int EditsTo(string name) => Edits(word, name.TrimStart('-'));
    }

    // An edit adds, removes or replaces a letter, or swaps two neighbours.
    private static int Edits(string word, string name)
    {
        int[] older = [], last = [.. Enumerable.Range(0, name.Length + 1)];
        for (var i = 1; i <= word.Length; i++)
        {
            var row = new int[name.Length + 1];
            row[0] = i;
            for (var j = 1; j <= name.Length; j++)
            {
                row[j] = Math.Min(Math.Min(last[j], row[j - 1]) + 1, last[j - 1] + (word[i - 1] == name[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && word[i - 1] == name[j - 2] && word[i - 2] == name[j - 1])
                    row[j] = Math.Min(row[j], older[j - 2] + 1);
            }

            (older, last) = (last, row);
        }

        return last[^1];
    }
}
