using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace Lutra.Node.Peers.Messages;

/// <summary>
/// A member's part in the continuous backup, and what it knows of the cluster's.
/// </summary>
/// <param name="Settings">Null: the sender has no backup.</param>
/// <param name="Damage">The fingerprints of the damage that the sender has found and nobody has acknowledged.</param>
/// <param name="State">Null until the cluster has had a restorable backup.</param>
internal sealed record BackupFrame(
    BackupSettings? Settings, BackupActivity Activity, ImmutableArray<ulong> Damage, BackupState? State, AcknowledgedDamage Acknowledged)
    : PeerFrame
{
    public const int DamageMax = 256;

    /// <summary>Identifies a path or a piece of damage without revealing it.</summary>
    public static ulong Fingerprint(string text) =>
        System.Buffers.Binary.BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

[Flags]
internal enum BackupActivity : byte
{
    None = 0,

    /// <summary>The sender's destination has not worked for a while.</summary>
    Stalled = 1,

    /// <summary>The sender writes the backup, and has found that its newest point cannot be restored.</summary>
    Broken = 2,

    /// <summary>The sender has started with a new destination or key, and still has the state that it started with.</summary>
    HasStartingState = 4,

    /// <summary>The sender has begun a new backup from that state.</summary>
    HasBegun = 8,

    /// <summary>The sender does not find the cluster's backup in its destination, which may be another store with the same name.</summary>
    FindsNothing = 16,
}

/// <summary>Where a backup is, and which key reads it.</summary>
/// <param name="Destination">The fingerprint of its location.</param>
/// <param name="KeyId">Null: it is not encrypted.</param>
internal readonly record struct BackupTarget(ulong Destination, string? KeyId);

internal sealed record BackupSettings(BackupTarget Target, long RetentionMillis)
{
    /// <summary>Null without a backup.</summary>
    public static BackupSettings? Of(BackupOptions? options, string? keyId) => options is null
        ? null
        : new(new BackupTarget(BackupFrame.Fingerprint(options.Destination.Location), keyId), (long)options.Retention.TotalMilliseconds);
}

/// <summary>The backup that the cluster last found restorable. Of two states the one with the higher version holds.</summary>
/// <param name="Branch">That of the cluster's timeline.</param>
/// <param name="OldestIndex">The log index of its oldest point.</param>
/// <param name="OldestMillis">The time of that point; 0 if the timeline has none yet.</param>
internal sealed record BackupState(long Version, BackupTarget Target, int Branch, long OldestIndex, long OldestMillis)
{
    /// <summary>Two writers may have chosen the same version, and all members must still keep the same state.</summary>
    public bool Replaces(BackupState? other) => other is null || Order.CompareTo(other.Order) > 0;

    private (long, int, long, long, ulong, ulong) Order =>
        (Version, Branch, OldestIndex, OldestMillis, Target.Destination, BackupFrame.Fingerprint(Target.KeyId ?? ""));
}

/// <summary>The fingerprints of the damage that operators have acknowledged, oldest first.</summary>
internal sealed record AcknowledgedDamage(long Version, ImmutableArray<ulong> Fingerprints)
{
    public const int CountMax = 1024;

    public static readonly AcknowledgedDamage None = new(0, []);

    public bool Replaces(AcknowledgedDamage other) =>
        (Version, Fingerprints.LastOrDefault()).CompareTo((other.Version, other.Fingerprints.LastOrDefault())) > 0;

    public bool Contains(string damage) => Fingerprints.Contains(BackupFrame.Fingerprint(damage));

    public AcknowledgedDamage With(IEnumerable<ulong> more) => new(Version + 1, [.. Fingerprints.Concat(more).TakeLast(CountMax)]);

    /// <summary>Extends an acknowledgement under one name to the other. Neither displaces that of other damage.</summary>
    public AcknowledgedDamage WithAlias(string id, string alias)
    {
        var (own, other) = (BackupFrame.Fingerprint(id), BackupFrame.Fingerprint(alias));
        if (Fingerprints.Contains(own) == Fingerprints.Contains(other))
            return this;

        // The alias becomes the oldest, and so is the first to be dropped.
        ImmutableArray<ulong> both = [.. Fingerprints.Select(each => each == other ? own : each).Prepend(other).TakeLast(CountMax)];
        return both.SequenceEqual(Fingerprints) ? this : new(Version + 1, both);
    }
}
