using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>The result of an operation.</summary>
/// <param name="Revision">The store's revision after the write, or when the read was served.</param>
public abstract record OperationResult(Revision Revision);

/// <summary>The revision of a put, and the previous version of its key if that was requested.</summary>
/// <param name="Previous">Null unless it was requested and the key existed.</param>
public sealed record PutResult(Revision Revision, KeyValue? Previous) : OperationResult(Revision)
{
    /// <summary>The lease that a put with a time to live got; 0: none.</summary>
    public long Lease { get; init; }
}

/// <summary>The result of a deletion.</summary>
/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="Previous">The deleted versions in key order, if requested.</param>
public sealed record DeleteResult(Revision Revision, long Deleted, ImmutableArray<KeyValue> Previous) : OperationResult(Revision)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(DeleteResult? other) =>
        other is not null && (Revision, Deleted) == (other.Revision, other.Deleted) && Content.Same(Previous, other.Previous);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Revision, Deleted);

    /// <inheritdoc/>
    public override string ToString() => $"Revision {Revision}: {Deleted} deleted, previous {Content.Show(Previous)}";
}

/// <summary>The keys of a range at one revision.</summary>
/// <param name="KeyValues">The keys that were found, in the requested order.</param>
/// <param name="Count">The number of keys in the range, regardless of limit and filters.</param>
/// <param name="More">True if the limit cut off keys.</param>
public sealed record RangeResult(Revision Revision, ImmutableArray<KeyValue> KeyValues, long Count, bool More) : OperationResult(Revision)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(RangeResult? other) =>
        other is not null && (Revision, Count, More) == (other.Revision, other.Count, other.More)
        && Content.Same(KeyValues, other.KeyValues);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Revision, Count);

    /// <inheritdoc/>
    public override string ToString() => $"Revision {Revision}: {Content.Show(KeyValues)} of {Count}";
}

/// <summary>Which branch of a transaction ran, and its results.</summary>
/// <param name="Succeeded">True if every compare was true.</param>
/// <param name="Results">One result for each operation of the executed branch.</param>
public sealed record TransactionResult(Revision Revision, bool Succeeded, ImmutableArray<OperationResult> Results)
    : OperationResult(Revision)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(TransactionResult? other) =>
        other is not null && (Revision, Succeeded) == (other.Revision, other.Succeeded) && Content.Same(Results, other.Results);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Revision, Succeeded);

    /// <inheritdoc/>
    public override string ToString() => $"Revision {Revision}: {(Succeeded ? "then" : "else")} {Content.Show(Results)}";
}

/// <summary>The history was compacted.</summary>
public sealed record CompactResult(Revision Revision) : OperationResult(Revision);
