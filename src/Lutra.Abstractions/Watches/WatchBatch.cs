using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>
/// All watched changes of one or more consecutive revisions, in order. A revision is split only with
/// <see cref="WatchOperation.AllowPartialRevisions"/>.
/// </summary>
/// <param name="Revision">The watch has delivered everything up to this revision. To resume, watch from the next one.</param>
/// <param name="Events">Empty if the batch only reports progress.</param>
public sealed record WatchBatch(Revision Revision, ImmutableArray<WatchEvent> Events)
{
    /// <summary>The events belong to the revision after <see cref="Revision"/>, and the next batch has more of it.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Compares by content.</summary>
    public bool Equals(WatchBatch? other) =>
        other is not null && (Revision, IsPartial) == (other.Revision, other.IsPartial) && Content.Same(Events, other.Events);

    /// <inheritdoc/>
    public override int GetHashCode() => Revision.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() => $"Revision {Revision}: {Content.Show(Events)}";
}

/// <summary>A put or a deletion of one key.</summary>
/// <param name="IsDelete">If true, <paramref name="Current"/> has only the key and the revision of the deletion.</param>
/// <param name="Current">The new version of the key.</param>
/// <param name="Previous">The previous version, if requested and not compacted.</param>
public sealed record WatchEvent(bool IsDelete, KeyValue Current, KeyValue? Previous);
