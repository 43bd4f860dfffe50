using Lutra.Keyspace.Commands;

namespace Lutra.Keyspace.Following;

/// <summary>Packs the source's revisions, in order, into commands of bounded size.</summary>
/// <param name="complete">The revision that is complete before the first command.</param>
internal sealed class ChangeCommands(ulong session, long complete, int changesMax = FollowRules.ItemsMax)
{
    /// <summary>Only a single change may be larger.</summary>
    private const int CommandBytesMax = 256 * 1024;

    private readonly List<ForeignChange> changes = [];
    private long after = complete;
    private int sizeBytes;

    /// <summary>The last revision that was added completely.</summary>
    public long Complete { get; private set; } = complete;

    /// <summary>Returns the commands that have become full. <see cref="Flush"/> returns the rest.</summary>
    public IEnumerable<ChangesCommand> Add(ForeignRevision revision)
    {
        // A snapshot lacks the revisions that were compacted.
        Complete = revision.Revision - 1;
        foreach (var change in revision.Changes)
        {
            if (Add(change) is { } full)
                yield return full;
        }

        Complete += revision.IsComplete ? 1 : 0;
    }

    /// <summary>Returns the command before this change if that is full.</summary>
    public ChangesCommand? Add(in ForeignChange change)
    {
        var isFull = changes.Count == changesMax || (changes.Count > 0 && sizeBytes + change.SizeBytes > CommandBytesMax);
        var full = isFull ? Flush() : null;
        changes.Add(change);
        sizeBytes += change.SizeBytes;
        return full;
    }

    /// <param name="upTo">The source has no further changes up to this revision; 0 if that is unknown.</param>
    public ChangesCommand Flush(long upTo = 0)
    {
        Complete = Math.Max(Complete, upTo);
        var command = new ChangesCommand(session, after, Complete, [.. changes]);
        changes.Clear();
        (after, sizeBytes) = (Complete, 0);
        return command;
    }
}
