using DiffPlex;
using DiffPlex.Model;

namespace Lutra.Settings.Diffs;

/// <summary>Finds the blocks in which two lists of lines or words differ. All calls of an instance share one budget of work.</summary>
/// <remarks>
/// DiffPlex takes quadratic time for unrelated input and cannot be interrupted, so long lists are divided before it sees them.
/// Once the budget is spent, what remains is reported as replaced. The result is then still correct, but not minimal.
/// </remarks>
internal sealed class BoundedDiffer
{
    private const int PiecesAtOnce = 2000;
    private const int StepsPerLookup = 10;
    private const int AnchorCandidates = 9;

    private long stepsLeft = 40_000_000;

    public List<DiffBlock> Compare(string[] before, string[] after)
    {
        var blocks = new List<DiffBlock>();
        Compare(before, after, blocks);
        return blocks;
    }

    private void Compare(ArraySegment<string> before, ArraySegment<string> after, List<DiffBlock> blocks)
    {
        var common = before.AsSpan().CommonPrefixLength(after);
        before = before[common..];
        after = after[common..];
        while (before.Count > 0 && after.Count > 0 && before[^1] == after[^1])
        {
            before = before[..^1];
            after = after[..^1];
        }

        long pieces = before.Count + after.Count;
        if (before.Count == 0 || after.Count == 0 || stepsLeft <= 0)
        {
            Append(blocks, before, after);
        }
        else if (pieces <= PiecesAtOnce)
        {
            var found = Differ.Instance.CreateDiffs(nameof(before), nameof(after), false, false, new Divided(before, after)).DiffBlocks;
            stepsLeft -= pieces * found.Sum(block => block.DeleteCountA + block.InsertCountB);
            foreach (var block in found)
                Append(blocks, before.Slice(block.DeleteStartA, block.DeleteCountA), after.Slice(block.InsertStartB, block.InsertCountB));
        }
        else
        {
            stepsLeft -= pieces * StepsPerLookup;
            var anchor = AnchorOf(before, after);
            Compare(before[..anchor.Before], after[..anchor.After], blocks);
            Compare(before[anchor.Before..], after[anchor.After..], blocks);
        }
    }

    /// <summary>Where to divide both lists: at a piece that each has exactly once, or else in the middle.</summary>
    private static (int Before, int After) AnchorOf(ArraySegment<string> before, ArraySegment<string> after)
    {
        var inAfter = PositionsOf(after);
        var shared = PositionsOf(before).Select(each => (Before: each.Value, After: inAfter.GetValueOrDefault(each.Key, -1)))
            .Where(each => each.Before >= 0 && each.After >= 0).ToList();

        // The median of several is unlikely to be a piece that has moved.
        var middle = shared.Skip((shared.Count - AnchorCandidates) / 2).Take(AnchorCandidates).OrderBy(each => each.After).ToList();
        return middle.Count > 0 ? middle[middle.Count / 2] : (before.Count / 2, after.Count / 2);
    }

    /// <summary>A piece that is repeated has the position -1.</summary>
    private static Dictionary<string, int> PositionsOf(ArraySegment<string> pieces)
    {
        var positions = new Dictionary<string, int>();
        for (var index = 0; index < pieces.Count; index++)
        {
            if (!positions.TryAdd(pieces[index], index))
                positions[pieces[index]] = -1;
        }

        return positions;
    }

    private static void Append(List<DiffBlock> blocks, ArraySegment<string> removed, ArraySegment<string> added)
    {
        if (blocks is [.., var last] && last.DeleteStartA + last.DeleteCountA == removed.Offset)
            blocks[^1] = new(last.DeleteStartA, last.DeleteCountA + removed.Count, last.InsertStartB, last.InsertCountB + added.Count);
        else if (removed.Count + added.Count > 0)
            blocks.Add(new DiffBlock(removed.Offset, removed.Count, added.Offset, added.Count));
    }

    /// <summary>DiffPlex takes only texts, so it is given the names of the lists, and gets their pieces from here.</summary>
    private sealed class Divided(ArraySegment<string> before, ArraySegment<string> after) : IChunker
    {
        public IReadOnlyList<string> Chunk(string text) => text == nameof(before) ? before : after;
    }
}
