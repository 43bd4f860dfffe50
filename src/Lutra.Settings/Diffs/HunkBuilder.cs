using System.Text.RegularExpressions;
using DiffPlex.Model;
using Lutra.Abstractions.Text;

namespace Lutra.Settings.Diffs;

/// <summary>Surrounds changed lines with context, marks their changed words, and shortens long lines around those.</summary>
internal sealed partial class HunkBuilder(DiffSide before, DiffSide after, BoundedDiffer differ, DiffLimits limits)
{
    private const int ContextLines = 3;
    private const int ContextLength = 30;
    private const int WholeLineLength = 120;

    private static readonly DiffPart Gap = new(DiffPartKind.Gap, "…");

    private readonly List<List<DiffLine>> hunks = [];
    private int linesLeft = limits.Lines;

    /// <summary>Whether the limits have hidden a change.</summary>
    public bool IsCut { get; private set; }

    public List<List<DiffLine>> Build(List<DiffBlock> blocks)
    {
        // The lines of the new value before this one have been shown or skipped.
        var next = 0;
        foreach (var (index, block) in blocks.Index())
        {
            if (linesLeft == 0)
            {
                IsCut = true;
                break;
            }

            var start = Math.Max(next, block.InsertStartB - ContextLines);
            if (index == 0 || start > next)
                hunks.Add([]);
            AddContext(start, block.InsertStartB);
            AddBlock(block);
            var end = block.InsertStartB + block.InsertCountB;
            next = Math.Min(end + ContextLines, index + 1 < blocks.Count ? blocks[index + 1].InsertStartB : after.Lines.Length);
            if (linesLeft > 0)
                AddContext(end, next);
        }

        return hunks;
    }

    private void AddContext(int start, int end)
    {
        for (var index = start; index < end; index++)
            hunks[^1].Add(new DiffLine(' ', index + 1, PartsOf(after.Shown[index], [])));
    }

    private void AddBlock(DiffBlock block)
    {
        var words = ChangedWords.Of(
            string.Join('\n', before.Lines, block.DeleteStartA, block.DeleteCountA),
            string.Join('\n', after.Lines, block.InsertStartB, block.InsertCountB),
            differ);

        // If the block does not fit, both sides get a share.
        var removed = Math.Min(block.DeleteCountA, Math.Max(linesLeft / 2, linesLeft - block.InsertCountB));
        var added = Math.Min(block.InsertCountB, linesLeft - removed);
        AddLines('-', new ArraySegment<string>(before.Shown, block.DeleteStartA, removed), new Queue<Range>(words.Before));
        AddLines('+', new ArraySegment<string>(after.Shown, block.InsertStartB, added), new Queue<Range>(words.After));
        linesLeft -= removed + added;
        IsCut |= removed < block.DeleteCountA || added < block.InsertCountB;
    }

    /// <param name="changes">Positions in the joined lines. A change may span several of them.</param>
    private void AddLines(char sign, ArraySegment<string> lines, Queue<Range> changes)
    {
        var start = 0;
        foreach (var (index, line) in lines.Index())
        {
            while (changes.TryPeek(out var passed) && passed.End.Value < start)
                changes.Dequeue();
            var within = changes.TakeWhile(change => change.Start.Value <= start + line.Length)
                .Select(change => (Math.Max(change.Start.Value - start, 0), Math.Min(change.End.Value - start, line.Length)));
            hunks[^1].Add(new DiffLine(sign, lines.Offset + index + 1, PartsOf(line, within)));
            start += line.Length + 1;
        }
    }

    private List<DiffPart> PartsOf(string line, IEnumerable<(int Start, int End)> changes)
    {
        var parts = new List<DiffPart>();
        var position = 0;
        var room = limits.LineLength;
        foreach (var (start, end) in changes)
        {
            AddSame(start, head: parts.Count == 0 ? 0 : ContextLength, tail: ContextLength);
            var fits = end - start <= room;
            Add(DiffPartKind.Changed, fits ? end : start + Math.Max(room, 0));
            if (fits)
                continue;
            IsCut = true;
            return [.. parts, Gap];
        }

        AddSame(line.Length, head: parts.Count == 0 ? WholeLineLength : ContextLength, tail: 0);
        return parts;

        void AddSame(int end, int head, int tail)
        {
            if (line.Length > WholeLineLength && end - position > head + tail)
            {
                Add(DiffPartKind.Same, position + head);
                parts.Add(Gap);
                position = end - tail;
            }

            Add(DiffPartKind.Same, end);
        }

        void Add(DiffPartKind kind, int end)
        {
            if (end > position || kind == DiffPartKind.Changed)
                parts.Add(new DiffPart(kind, Visible(line[CharacterAt(position)..CharacterAt(end)])));
            room -= end - position;
            position = end;
        }

        int CharacterAt(int index) => index < line.Length && char.IsLowSurrogate(line[index]) ? index - 1 : index;
    }

    private static string Visible(string text) =>
        Invisible().Replace(PrintableText.Of(text, keepsLines: true), found => $"\\u{(int)found.ValueSpan[0]:x4}");

    [GeneratedRegex(@"[\p{Cf}\p{Z}-[ ]]")]
    private static partial Regex Invisible();
}
