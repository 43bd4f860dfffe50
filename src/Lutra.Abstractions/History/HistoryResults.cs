using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>A part of a result. It may be short or empty even though more follows: only <paramref name="Next"/> marks the end.</summary>
/// <param name="Revision">The last revision that the query covers; of an undo, the store's revision after this page.</param>
/// <param name="CompactRevision">The oldest retained revision; none if nothing was compacted.</param>
/// <param name="Items">The items of this page, in order.</param>
/// <param name="Next">Repeat the request with this as its page; null at the end.</param>
public sealed record HistoryPage<T>(Revision Revision, Revision CompactRevision, ImmutableArray<T> Items, string? Next)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(HistoryPage<T>? other) =>
        other is not null && (Revision, CompactRevision, Next) == (other.Revision, other.CompactRevision, other.Next)
        && Items.AsSpan().SequenceEqual(other.Items.AsSpan(), EqualityComparer<T>.Default);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Revision, Next);

    /// <inheritdoc/>
    public override string ToString() => $"Revision {Revision}: {Content.Show(Items)}{(Next is null ? "" : " and more")}";
}

/// <summary>What a change did to its key.</summary>
public enum ChangeKind
{
    /// <summary>The key was created or overwritten.</summary>
    Put,

    /// <summary>The key was deleted by a request.</summary>
    Delete,

    /// <summary>Deleted because a client revoked its lease.</summary>
    LeaseRevoked,

    /// <summary>Deleted because its lease expired.</summary>
    LeaseExpired,
}

/// <summary>A change of one key. Revisions that were written before all members ran 0.3.0 have only puts and deletions, without time or user.</summary>
/// <param name="Kind">What happened to the key.</param>
/// <param name="Current">The new version; of a deletion only the key and the revision.</param>
/// <param name="Previous">Null if the key did not exist, or that version was compacted.</param>
/// <param name="Time">The leader's clock when it received the write.</param>
/// <param name="User">Null without authentication, for the embedding program, and for an expiry.</param>
public sealed record KeyChange(ChangeKind Kind, KeyValue Current, KeyValue? Previous, DateTimeOffset? Time, string? User)
{
    /// <summary>The changed key.</summary>
    public ReadOnlyMemory<byte> Key => Current.Key;

    /// <summary>The revision of the change.</summary>
    public Revision Revision => Current.ModRevision;

    internal KeyDifference Difference => new(Previous, Kind == ChangeKind.Put ? Current : null);

    /// <inheritdoc/>
    public override string ToString() => $"{Kind} {Current}{(User is null ? "" : $" by {User}")}";
}

/// <summary>
/// A key that was created (<paramref name="Before"/> is null), deleted (<paramref name="After"/> is null) or got another value or lease.
/// </summary>
/// <param name="Before">The earlier version; null if the key did not exist.</param>
/// <param name="After">The later version; null if the key was deleted.</param>
public sealed record KeyDifference(KeyValue? Before, KeyValue? After)
{
    /// <summary>The key that differs.</summary>
    public ReadOnlyMemory<byte> Key => (After ?? Before)?.Key ?? default;

    /// <inheritdoc/>
    public override string ToString() => $"{Before?.ToString() ?? "missing"} -> {After?.ToString() ?? "missing"}";
}

/// <summary>What an undo or a revert does with a key.</summary>
public enum UndoAction
{
    /// <summary>The key gets its previous value and lease.</summary>
    Restore,

    /// <summary>The key gets its previous value, but its lease has ended.</summary>
    RestoreWithoutLease,

    /// <summary>The key did not exist before, so it is deleted.</summary>
    Delete,

    /// <summary>Nothing: the key is already as it was before.</summary>
    AlreadyUndone,

    /// <summary>Skipped: a later revision changed the key, or it belongs to a lock, a service, a state machine or a lease.</summary>
    ChangedSince,

    /// <summary>Skipped: the lease of the previous version has ended.</summary>
    LeaseEnded,
}

/// <summary>What an undo did with one change, or would do in a dry run.</summary>
/// <param name="Change">The change that is undone.</param>
/// <param name="Action">What happens to its key.</param>
public sealed record KeyUndo(KeyChange Change, UndoAction Action)
{
    /// <summary>The prefix of the state machine that the key belongs to, if any. Such a key is never written.</summary>
    public string? StateMachine { get; init; }
}

/// <summary>What a revert did with one key, or would do in a dry run.</summary>
/// <param name="Difference">The version to which the key goes back, and the one that is reverted.</param>
/// <param name="Action">What happens to the key.</param>
public sealed record KeyRevert(KeyDifference Difference, UndoAction Action)
{
    /// <summary>The prefix of the state machine that the key belongs to, if any. Such a key is never written.</summary>
    public string? StateMachine { get; init; }
}
