using System.Collections.Immutable;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>A command about following another store. Only nodes propose these.</summary>
internal closed record FollowCommand : Command;

/// <summary>Begins a session with the source and ends the previous one. In an empty store it also begins to follow.</summary>
/// <param name="FenceOwner">A random number for the upper half of <see cref="FollowState.Fence"/>; used only at the beginning.</param>
internal sealed record AttachCommand(string Source, uint FenceOwner) : FollowCommand;

/// <summary>Asks the leader to compare the store with the source.</summary>
internal sealed record RequestComparisonCommand : FollowCommand;

internal sealed record ComparedCommand(SourceComparison Comparison) : FollowCommand;

/// <summary>What an operator asks of a takeover. Repeating it changes nothing.</summary>
internal sealed record TakeoverCommand(TakeoverAction Action) : FollowCommand;

/// <summary>The numbers are stored in the log.</summary>
internal enum TakeoverAction : byte
{
    Begin = 1,
    Abort = 2,
    Force = 3,
}

/// <summary>A command that is valid only in the session that has read its content from the source.</summary>
internal closed record SessionCommand(ulong Session) : FollowCommand;

/// <summary>Changes of keys with the source's revisions, in the order of the source.</summary>
/// <param name="After">The revision that must be complete before the command.</param>
/// <param name="Complete">The revision that is complete after it. Changes of the next revision are staged.</param>
internal sealed record ChangesCommand(ulong Session, long After, long Complete, ImmutableArray<ForeignChange> Changes)
    : SessionCommand(Session);

/// <summary>Stores leases with the source's time to live. A time of 0 ends a lease, unless keys are still attached to it.</summary>
internal sealed record LeasesCommand(ulong Session, ImmutableArray<(long Lease, long TtlSeconds)> Leases) : SessionCommand(Session);

/// <summary>Replaces users and roles. A name without an account is deleted.</summary>
internal sealed record AccountsCommand(
    ulong Session, bool IsEnabled, ulong AuthRevision, ImmutableArray<(string Name, UserAccount? User)> Users,
    ImmutableArray<(string Name, RoleAccount? Role)> Roles) : SessionCommand(Session);

internal sealed record SourceCompactedCommand(ulong Session, long Revision) : SessionCommand(Session);

internal sealed record BeginCopyCommand(ulong Session, ulong SourceCluster, string Reason) : SessionCommand(Session);

/// <summary>Publishes the staged copy.</summary>
/// <param name="Floor">The source's compacted revision; 0 if there is none.</param>
/// <param name="RaisedTo">See <see cref="FollowState.RaisedTo"/>.</param>
internal sealed record EndCopyCommand(ulong Session, long Revision, long Floor, long RaisedTo = 0) : SessionCommand(Session);

internal sealed record DivergedCommand(ulong Session, string Reason) : SessionCommand(Session);

/// <summary>Drops all keys, leases and history, so that a source with another history can be copied. Users and roles stay.</summary>
/// <param name="Revision">The store's revision, which the leader has saved.</param>
internal sealed record DiscardCommand(ulong Session, long Revision, string Reason) : SessionCommand(Session);

/// <summary>The leader gives up the takeover with this fence.</summary>
internal sealed record GiveUpCommand(ulong Session, ulong Fence, string Reason) : SessionCommand(Session);

/// <summary>The source has disarmed this fence.</summary>
internal sealed record ThawedCommand(ulong Session, ulong Fence) : SessionCommand(Session);

/// <summary>The source is frozen by this fence at this revision.</summary>
internal sealed record PromoteCommand(ulong Session, ulong Fence, long Revision) : SessionCommand(Session);

/// <summary>One version of a key in the source.</summary>
/// <param name="Version">Its value is not compressed.</param>
internal readonly record struct ForeignChange(ReadOnlyMemory<byte> Key, KeyVersion Version)
{
    /// <summary>The sub-revision of <see cref="Vanished"/>, above all real ones.</summary>
    public const uint VanishedSub = uint.MaxValue - 1;

    // The numbers of a change, and the lengths of its key and value.
    private const int OverheadBytes = 64;

    public bool IsVanished => Version.Sub == VanishedSub;

    /// <summary>At least the length in a command.</summary>
    public int SizeBytes => OverheadBytes + Key.Length + Version.StoredValue.Length;

    /// <summary>The source has replaced or deleted the key's version in a revision that it has compacted.</summary>
    public static ForeignChange Vanished(ReadOnlyMemory<byte> key) => new(key, Deletion(revision: 0, VanishedSub));

    public static KeyVersion Deletion(long revision, uint sub) => new(revision, IsTombstone: true, sub, 0, 0, 0, default);
}
