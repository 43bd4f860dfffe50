using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// The scalar part of the state, written by every publish that changed it: u8 layout, then varints: revision, compacted revision + 1,
/// feature level, the log's time, number of the last idempotency key, 0 (0.1.0: open sessions), leases, keys. The layout number covers
/// everything that the keyspace stores in tables.
/// </summary>
/// <param name="Floor">The compacted revision: reads below it are refused. −1 if nothing was compacted.</param>
/// <param name="FeatureLevel">0 if no entry has set one.</param>
/// <param name="TimeMillis">The highest timestamp of any applied entry.</param>
/// <param name="IdempotencyNumber">The number of idempotency keys so far.</param>
/// <param name="Keys">The live keys at <paramref name="Revision"/>.</param>
internal readonly record struct StateRecord(
    long Revision, long Floor, uint FeatureLevel, long TimeMillis, ulong IdempotencyNumber, long Leases, long Keys)
{
    public static readonly StateRecord Initial =
        new(Revision: 1, Floor: -1, FeatureLevel: 0, TimeMillis: 0, IdempotencyNumber: 0, Leases: 0, Keys: 0);

    /// <summary>The state was restored, and its revision jumps ahead when its new cluster is created.</summary>
    public bool AwaitsJump { get; init; }

    /// <summary>0.4.0 restored it, and may already have served it with the jump of that release.</summary>
    public bool JumpsToMicroseconds { get; init; }

    /// <summary>
    /// The log index at which a follower last discarded its copy; 0 if it never has. Revisions of states that differ in this are unrelated.
    /// </summary>
    public ulong ClearedAt { get; init; }

    /// <summary>The history is limited even without options. Never true below <see cref="KeyspaceLimits.HistoryFeatureLevel"/>.</summary>
    public bool HasDefaultLimits { get; init; }

    /// <summary>The log's time at which history was last cut for lack of room; 0 if it never was.</summary>
    public long CutEarlyMillis { get; init; }

    public UnfinishedReverts Reverts { get; init; } = UnfinishedReverts.None;

    private const byte Layout = 1;

    // Earlier releases refuse these. They would jump otherwise or not at all, and so would differ from the other members.
    private const byte LayoutAwaitingMicroseconds = 2;
    private const byte LayoutAwaitingJump = 4;

    private const byte LayoutCleared = 3;
    private const byte LayoutWithLimits = 5;

    public StateRecord WithFloorAtMost(long floor) => this with { Floor = Math.Min(Floor, floor) };

    /// <summary>The same state as the first one of a restored cluster.</summary>
    /// <param name="jumps">Its revision jumps, so it has no history to protect, and gets the default limits.</param>
    public StateRecord Restored(bool jumps) => this with
    {
        FeatureLevel = jumps ? Math.Max(FeatureLevel, KeyspaceLimits.HistoryFeatureLevel) : FeatureLevel,
        HasDefaultLimits = jumps,
        CutEarlyMillis = 0,
        Reverts = UnfinishedReverts.None,
    };

    public void Write(ByteWriter target)
    {
        var layout = this switch
        {
            { HasDefaultLimits: true } or { CutEarlyMillis: > 0 } or { Reverts.Ids.Length: > 0 } => LayoutWithLimits,
            { AwaitsJump: true } => JumpsToMicroseconds ? LayoutAwaitingMicroseconds : LayoutAwaitingJump,
            { ClearedAt: > 0 } => LayoutCleared,
            _ => Layout,
        };
        target.Byte(layout);
        target.Varint(Revision);
        target.Varint(Floor + 1);
        target.Varint((ulong)FeatureLevel);
        target.Varint(TimeMillis);
        target.Varint(IdempotencyNumber);
        target.Varint(0L);
        target.Varint(Leases);
        target.Varint(Keys);
        if (layout is LayoutCleared or LayoutWithLimits)
            target.Varint(ClearedAt);
        if (layout != LayoutWithLimits)
            return;
        target.Flag(AwaitsJump);
        target.Flag(HasDefaultLimits);
        target.Varint(CutEarlyMillis);
        Reverts.Write(target);
    }

    public static StateRecord Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        var layout = source.Byte();
        if (layout is < Layout or > LayoutWithLimits)
            throw new FormatException($"The tables use keyspace format {layout}; this version of Lutra supports formats 1 to 5.");
        var (revision, floor, level) = (source.VarintSigned(), source.VarintSigned() - 1, source.VarintUInt32());
        var (timeMillis, idempotencyNumber) = (source.VarintSigned(), source.Varint());
        // 0.1.0 counted open sessions here.
        source.Varint();
        var record = new StateRecord(revision, floor, level, timeMillis, idempotencyNumber, Leases: source.VarintSigned(), Keys: source.VarintSigned());
        record = record with
        {
            AwaitsJump = layout is LayoutAwaitingJump or LayoutAwaitingMicroseconds,
            JumpsToMicroseconds = layout == LayoutAwaitingMicroseconds,
            ClearedAt = layout is LayoutCleared or LayoutWithLimits ? source.Varint() : 0,
        };
        if (layout == LayoutWithLimits)
        {
            record = record with { AwaitsJump = source.Flag(), HasDefaultLimits = source.Flag(), CutEarlyMillis = source.VarintSigned() };
            record = record with { Reverts = UnfinishedReverts.Read(ref source) };
        }

        source.ExpectEnd();
        return record;
    }

    public static StateRecord Load(TableView tables) =>
        tables.TryGet(TableKeys.State, ulong.MaxValue, out _, out var bytes) ? Read(bytes) : Initial;
}
