using System.Collections.Immutable;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>The encoding of <see cref="FollowCommand"/>s in the log. See <c>docs/formats.md</c>.</summary>
internal static class FollowCodec
{
    private enum Kind : byte
    {
        Attach = 1,
        RequestComparison = 2,
        Compared = 3,
        Takeover = 4,
        Changes = 5,
        Leases = 6,
        Accounts = 7,
        SourceCompacted = 8,
        BeginCopy = 9,
        EndCopy = 10,
        Diverged = 11,
        GiveUp = 12,
        Thawed = 13,
        Promote = 14,
        Discard = 15,
    }

    private enum ChangeKind : byte
    {
        Put = 1,
        Deletion = 2,
        CompressedPut = 3,
        Vanished = 4,
    }

    public static void Write(ByteWriter target, FollowCommand command, ref CommandValues values)
    {
        target.Byte((byte)KindOf(command));
        if (command is SessionCommand { Session: var session })
            target.Varint(session);
        switch (command)
        {
            case AttachCommand attach:
                target.Text(attach.Source);
                target.UInt32(attach.FenceOwner);
                break;
            case ComparedCommand compared:
                FollowRecord.Write(target, compared.Comparison);
                break;
            case TakeoverCommand takeover:
                target.Byte((byte)takeover.Action);
                break;
            case ChangesCommand changes:
                WriteChanges(target, changes, ref values);
                break;
            case LeasesCommand leases:
                WriteLeases(target, leases);
                break;
            case AccountsCommand accounts:
                WriteAccounts(target, accounts);
                break;
            case SourceCompactedCommand compacted:
                target.Varint(compacted.Revision);
                break;
            case BeginCopyCommand begin:
                target.UInt64(begin.SourceCluster);
                target.Text(begin.Reason);
                break;
            case EndCopyCommand end:
                target.Varint(end.Revision);
                target.Varint(end.Floor);
                target.Varint(end.RaisedTo);
                break;
            case DivergedCommand diverged:
                target.Text(diverged.Reason);
                break;
            case DiscardCommand discard:
                target.Varint(discard.Revision);
                target.Text(discard.Reason);
                break;
            case GiveUpCommand giveUp:
                target.UInt64(giveUp.Fence);
                target.Text(giveUp.Reason);
                break;
            case ThawedCommand thawed:
                target.UInt64(thawed.Fence);
                break;
            case PromoteCommand promote:
                target.UInt64(promote.Fence);
                target.Varint(promote.Revision);
                break;
        }
    }

    public static FollowCommand Read(ref ByteReader source, ref CommandValues values) => (Kind)source.Byte() switch
    {
        Kind.Attach => new AttachCommand(Text(ref source), source.UInt32()),
        Kind.RequestComparison => new RequestComparisonCommand(),
        Kind.Compared => new ComparedCommand(FollowRecord.ReadComparison(ref source)),
        Kind.Takeover => (TakeoverAction)source.Byte() is >= TakeoverAction.Begin and <= TakeoverAction.Force and var action
            ? new TakeoverCommand(action)
            : throw new FormatException("the action of a takeover is unknown"),
        Kind.Changes => new ChangesCommand(source.Varint(), source.VarintSigned(), source.VarintSigned(), Changes(ref source, ref values)),
        Kind.Leases => new LeasesCommand(source.Varint(), Leases(ref source)),
        Kind.Accounts => new AccountsCommand(
            source.Varint(), source.Flag(), source.Varint(), AuthCodec.ReadAccounts(ref source, FollowRules.ItemsMax, AuthRecords.ReadUser),
            AuthCodec.ReadAccounts(ref source, FollowRules.ItemsMax, AuthRecords.ReadRole)),
        Kind.SourceCompacted => new SourceCompactedCommand(source.Varint(), source.VarintSigned()),
        Kind.BeginCopy => new BeginCopyCommand(source.Varint(), source.UInt64(), Text(ref source)),
        Kind.EndCopy => new EndCopyCommand(source.Varint(), source.VarintSigned(), source.VarintSigned(), source.VarintSigned()),
        Kind.Diverged => new DivergedCommand(source.Varint(), Text(ref source)),
        Kind.Discard => new DiscardCommand(source.Varint(), source.VarintSigned(), Text(ref source)),
        Kind.GiveUp => new GiveUpCommand(source.Varint(), source.UInt64(), Text(ref source)),
        Kind.Thawed => new ThawedCommand(source.Varint(), source.UInt64()),
        Kind.Promote => new PromoteCommand(source.Varint(), source.UInt64(), source.VarintSigned()),
        var kind => throw new FormatException($"the command {(byte)kind} of following is unknown"),
    };

    private static Kind KindOf(FollowCommand command) => command switch
    {
        AttachCommand => Kind.Attach,
        RequestComparisonCommand => Kind.RequestComparison,
        ComparedCommand => Kind.Compared,
        TakeoverCommand => Kind.Takeover,
        ChangesCommand => Kind.Changes,
        LeasesCommand => Kind.Leases,
        AccountsCommand => Kind.Accounts,
        SourceCompactedCommand => Kind.SourceCompacted,
        BeginCopyCommand => Kind.BeginCopy,
        EndCopyCommand => Kind.EndCopy,
        DivergedCommand => Kind.Diverged,
        DiscardCommand => Kind.Discard,
        GiveUpCommand => Kind.GiveUp,
        ThawedCommand => Kind.Thawed,
        PromoteCommand => Kind.Promote,
    };

    private static string Text(ref ByteReader source) => source.Text(FollowRules.TextBytesMax);

    private static void WriteChanges(ByteWriter target, ChangesCommand command, ref CommandValues values)
    {
        target.Varint(command.After);
        target.Varint(command.Complete);
        target.Varint((ulong)command.Changes.Length);
        foreach (var change in command.Changes)
        {
            var (version, kindAt) = (change.Version, target.Length);
            target.Byte((byte)(change.IsVanished ? ChangeKind.Vanished : version.IsTombstone ? ChangeKind.Deletion : ChangeKind.Put));
            target.Bytes(change.Key.Span);
            if (change.IsVanished)
                continue;
            target.Varint(version.ModRevision);
            target.Varint((ulong)version.Sub);
            if (version.IsTombstone)
                continue;
            target.Varint(version.CreateRevision);
            target.Varint(version.Version);
            target.Varint(version.Lease);
            if (values.TryWriteCompressed(target, version.StoredValue.Span))
                target.WrittenMutable[kindAt] = (byte)ChangeKind.CompressedPut;
            else
                target.Bytes(version.StoredValue.Span);
        }
    }

    private static ImmutableArray<ForeignChange> Changes(ref ByteReader source, ref CommandValues values)
    {
        var changes = ImmutableArray.CreateBuilder<ForeignChange>(source.Count(itemBytesMin: 2, FollowRules.ItemsMax));
        while (changes.Count < changes.Capacity)
        {
            var kind = (ChangeKind)source.Byte();
            var key = source.Bytes();
            changes.Add(kind switch
            {
                ChangeKind.Vanished => ForeignChange.Vanished(key),
                ChangeKind.Deletion => new(key, ForeignChange.Deletion(source.VarintSigned(), Sub(ref source))),
                ChangeKind.Put or ChangeKind.CompressedPut => new(key, new KeyVersion(
                    source.VarintSigned(), IsTombstone: false, Sub(ref source), source.VarintSigned(), source.VarintSigned(),
                    source.VarintSigned(), kind == ChangeKind.Put ? source.Bytes() : values.ReadCompressed(ref source))),
                _ => throw new FormatException($"the change {(byte)kind} is unknown"),
            });
        }

        return changes.MoveToImmutable();
    }

    private static uint Sub(ref ByteReader source) =>
        source.VarintUInt32() is < ForeignChange.VanishedSub and var sub ? sub : throw new FormatException("a sub-revision is too high");

    private static void WriteLeases(ByteWriter target, LeasesCommand command)
    {
        target.Varint((ulong)command.Leases.Length);
        foreach (var (lease, ttlSeconds) in command.Leases)
        {
            target.Varint(lease);
            target.Varint(ttlSeconds);
        }
    }

    private static ImmutableArray<(long, long)> Leases(ref ByteReader source)
    {
        var leases = ImmutableArray.CreateBuilder<(long, long)>(source.Count(itemBytesMin: 2, FollowRules.ItemsMax));
        while (leases.Count < leases.Capacity)
            leases.Add((source.VarintSigned(), source.VarintSigned()));
        return leases.MoveToImmutable();
    }

    private static void WriteAccounts(ByteWriter target, AccountsCommand command)
    {
        target.Flag(command.IsEnabled);
        target.Varint(command.AuthRevision);
        AuthCodec.WriteAccounts(target, command.Users, AuthRecords.Write);
        AuthCodec.WriteAccounts(target, command.Roles, AuthRecords.Write);
    }
}
