using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Layout;

/// <summary>The encoding of <see cref="FollowState"/> in the tables. See <c>docs/formats.md</c>.</summary>
internal static class FollowRecord
{
    public const int TextBytesMax = 4096;

    private const byte Layout = 1;

    /// <summary>Null if the cluster has never followed a source.</summary>
    public static FollowState? Load(TableView view) =>
        view.TryGet(TableKeys.Following, ulong.MaxValue, out _, out var bytes) ? Read(bytes) : null;

    public static void Write(ByteWriter target, FollowState state)
    {
        target.Byte(Layout);
        target.Byte((byte)state.Phase);
        target.Text(state.Source);
        target.UInt64(state.SourceCluster);
        target.UInt64(state.Fence);
        target.Varint(state.Session);
        target.Text(state.Reason);
        target.Flag(state.HasCopy);
        target.Varint(state.RaisedTo);
        target.Varint(state.FinalRevision);
        target.Flag(state.IsForced);
        target.Varint(state.ComparisonRequest);
        target.Flag(state.Staged is not null);
        if (state.Staged is { } staged)
        {
            target.Varint(staged.Complete);
            target.Varint(staged.Keys);
        }

        foreach (var comparison in (ReadOnlySpan<SourceComparison?>)[state.LastComparison, state.LastEqual])
        {
            target.Flag(comparison is not null);
            if (comparison is not null)
                Write(target, comparison);
        }
    }

    public static FollowState Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        if (source.Byte() != Layout
            || (FollowPhase)source.Byte() is not (>= FollowPhase.Copying and <= FollowPhase.TakenOver and var phase))
            throw new FormatException("The state of following has an unknown format or phase.");
        var state = new FollowState(phase, source.Text(TextBytesMax), source.UInt64(), source.UInt64())
        {
            Session = source.Varint(),
            Reason = source.Text(TextBytesMax),
            HasCopy = source.Flag(),
            RaisedTo = source.VarintSigned(),
            FinalRevision = source.VarintSigned(),
            IsForced = source.Flag(),
            ComparisonRequest = source.Varint(),
            Staged = source.Flag() ? new StagedChanges(source.VarintSigned(), source.VarintSigned()) : null,
            LastComparison = source.Flag() ? ReadComparison(ref source) : null,
            LastEqual = source.Flag() ? ReadComparison(ref source) : null,
        };
        source.ExpectEnd();
        return state;
    }

    public static void Write(ByteWriter target, SourceComparison comparison)
    {
        target.Byte((byte)comparison.Outcome);
        target.Varint(comparison.Revision);
        target.UInt32(comparison.Hash);
        target.Bytes(comparison.Key.Span);
        target.Varint(comparison.Request);
        target.Flag(comparison.IsFinal);
        target.Varint(comparison.TimeMillis);
    }

    /// <summary>The result has its own copy of the key.</summary>
    public static SourceComparison ReadComparison(ref ByteReader source)
    {
        var outcome = (ComparisonOutcome)source.Byte();
        if (outcome is < ComparisonOutcome.Equal or > ComparisonOutcome.Missed)
            throw new FormatException($"a comparison has the unknown outcome {(byte)outcome}");
        return new SourceComparison(outcome, source.VarintSigned(), source.UInt32(), source.Bytes().ToArray())
        {
            Request = source.Varint(),
            IsFinal = source.Flag(),
            TimeMillis = source.VarintSigned(),
        };
    }
}
