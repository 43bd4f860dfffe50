using System.Text.RegularExpressions;

namespace Lutra.Settings.Diffs;

/// <summary>The characters in which two texts differ. Both lists are in order, and their ranges correspond one to one.</summary>
internal sealed partial record ChangedWords(List<Range> Before, List<Range> After)
{
    private const int WordsMax = 400_000;
    private const int WordLengthMax = 40;

    /// <summary>Changes that only a little punctuation separates, as in a host name, read better as one.</summary>
    private const int JoinedDistance = 1;

    public static ChangedWords Of(string before, string after, BoundedDiffer differ)
    {
        var changed = new ChangedWords([], []);
        var inBefore = BoundariesOf(before);
        var inAfter = BoundariesOf(after);
        foreach (var block in differ.Compare(WordsOf(before, inBefore), WordsOf(after, inAfter)))
        {
            var removed = inBefore[block.DeleteStartA]..inBefore[block.DeleteStartA + block.DeleteCountA];
            var added = inAfter[block.InsertStartB]..inAfter[block.InsertStartB + block.InsertCountB];
            var (head, tail) = CommonEnds(before.AsSpan(removed), after.AsSpan(added));
            Append(changed.Before, removed.Start.Value + head, removed.End.Value - tail);
            Append(changed.After, added.Start.Value + head, added.End.Value - tail);
        }

        return changed;
    }

    private static void Append(List<Range> ranges, int start, int end)
    {
        if (ranges is [.., var last] && start - last.End.Value <= JoinedDistance)
            ranges[^1] = last.Start..end;
        else
            ranges.Add(start..end);
    }

    /// <summary>A word is marked as a whole, unless it is so long that the change would be lost in it, as in base64.</summary>
    private static (int Head, int Tail) CommonEnds(ReadOnlySpan<char> before, ReadOnlySpan<char> after)
    {
        var shorter = Math.Min(before.Length, after.Length);
        if (shorter <= WordLengthMax)
            return (0, 0);
        var head = before.CommonPrefixLength(after);
        var tail = 0;
        while (head + tail < shorter && before[^(tail + 1)] == after[^(tail + 1)])
            tail++;
        return (head, tail);
    }

    private static List<int> BoundariesOf(string text)
    {
        var boundaries = new List<int>();
        for (var words = Word().EnumerateMatches(text); words.MoveNext() && boundaries.Count < WordsMax;)
            boundaries.Add(words.Current.Index);
        boundaries.Add(text.Length);
        return boundaries;
    }

    private static string[] WordsOf(string text, List<int> boundaries) =>
        [.. boundaries.Zip(boundaries.Skip(1), (start, end) => text[start..end])];

    [GeneratedRegex(@"\w+|\n|[^\S\n]+|[^\w\s]+")]
    private static partial Regex Word();
}
