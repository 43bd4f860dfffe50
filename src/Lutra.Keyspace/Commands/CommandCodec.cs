using System.Text;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// The encoding of a command in the log: a header with fixed offsets, optional parts of the envelope, the command. See
/// <c>docs/formats.md</c>.
/// </summary>
internal static class CommandCodec
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>
    /// Throws <see cref="ArgumentException"/> for transactions nested deeper than <see cref="KeyspaceLimits.TransactionDepthMax"/> and for
    /// invalid idempotency keys. Check the command with <see cref="CommandRules"/> first.
    /// </summary>
    public static byte[] Encode(in CommandEnvelope envelope, Command command) => Encode(envelope, command, clusterLevel: 0, out _);

    /// <inheritdoc cref="Encode(in CommandEnvelope, Command)"/>
    /// <param name="clusterLevel">The cluster's feature level, which decides what may be compressed.</param>
    /// <param name="uncompressedBytes">The length without compression, to which the limits apply.</param>
    internal static byte[] Encode(in CommandEnvelope envelope, Command command, uint clusterLevel, out int uncompressedBytes)
    {
        var parts = envelope.Caller.Kind switch
        {
            CallerKind.Inside => EnvelopeParts.Inside,
            CallerKind.User => EnvelopeParts.User,
            CallerKind.External when envelope.Caller.Identity is not null => EnvelopeParts.External,
            _ => EnvelopeParts.None,
        };
        if (envelope.IdempotencyKey is not null)
            parts |= EnvelopeParts.IdempotencyKey;

        var level = FeatureLevelOf(parts, command);
        var target = new ByteWriter(EstimateSizeBytes(envelope, command), isPooled: true);
        new CommandHeader(KindOf(command), level, envelope.TimeMillis, envelope.Proposal, parts).Write(target);
        if (envelope.IdempotencyKey is { } key)
            target.Bytes(EncodeIdempotencyKey(key));
        if (parts.HasFlag(EnvelopeParts.User))
        {
            target.Bytes(AuthRecords.ToBytes(envelope.Caller.Name!));
            target.Varint(envelope.Caller.AuthRevision);
        }
        else if (parts.HasFlag(EnvelopeParts.External))
        {
            var (issuer, subject, groups) = envelope.Caller.Identity!;
            target.Text(issuer);
            target.Text(subject);
            AuthRecords.WriteNames(target, groups);
        }

        var values = new CommandValues(clusterLevel);
        WriteBody(target, command, ref values);
        if (values.FeatureLevel > level)
            CommandHeader.StampFeatureLevel(target.WrittenMutable, (ushort)values.FeatureLevel);
        uncompressedBytes = target.Length + values.SavedBytes;
        var payload = target.Detach();
        target.Release();
        return payload;
    }

    /// <summary>Reads only the proposal id. Throws <see cref="FormatException"/> if the payload is too short.</summary>
    public static ProposalId ReadProposal(ReadOnlySpan<byte> payload) => CommandHeader.ReadProposal(payload);

    /// <summary>Whether the command concerns users, roles or tokens, without decoding it.</summary>
    public static bool IsAuthCommand(ReadOnlySpan<byte> payload) => CommandHeader.ReadKind(payload) == CommandKind.Auth;

    /// <summary>Whether the command is a write of an undo or a revert, without decoding it.</summary>
    public static bool IsRevert(ReadOnlySpan<byte> payload) => CommandHeader.ReadKind(payload) == CommandKind.Revert;

    /// <summary>Whether the command is a compaction for a voter that lacks room, without decoding it.</summary>
    public static bool IsEarlyCompaction(ReadOnlySpan<byte> payload) => CommandHeader.ReadKind(payload) == CommandKind.CompactEarly;

    /// <summary>Whether the command grants, revokes or checkpoints leases, without decoding it.</summary>
    public static bool IsLeaseCommand(ReadOnlySpan<byte> payload) =>
        CommandHeader.ReadKind(payload) is CommandKind.GrantLease or CommandKind.GrantBoundLease or CommandKind.RevokeLease or CommandKind.CheckpointLeases;

    /// <summary>Writes the leader's time into an encoded command just before it is appended.</summary>
    public static void StampTime(Span<byte> payload, long timeMillis) => CommandHeader.StampTime(payload, timeMillis);

    /// <summary>
    /// Throws <see cref="FormatException"/> for invalid bytes (<see cref="FeatureLevelException"/> if a later build may read them). Keys
    /// and uncompressed values are slices of <paramref name="payload"/>.
    /// </summary>
    public static (CommandEnvelope Envelope, Command Command) Decode(ReadOnlyMemory<byte> payload)
    {
        var decoded = DecodeWithBody(payload, verifiesValues: true);
        return (decoded.Envelope, decoded.Command);
    }

    /// <summary>Like <see cref="Decode"/>, and also returns how the command is encoded.</summary>
    /// <param name="verifiesValues">False for an entry of the log: its values were compressed or verified by the leader.</param>
    internal static DecodedCommand DecodeWithBody(ReadOnlyMemory<byte> payload, bool verifiesValues)
    {
        var source = new ByteReader(payload);
        var header = CommandHeader.Read(ref source);
        // The numbers of a session and of the command within it, which 0.1.0 could write.
        if (header.Parts.HasFlag(EnvelopeParts.RetiredSession))
            (_, _) = (source.Varint(), source.Varint());

        string? idempotencyKey = null;
        if (header.Parts.HasFlag(EnvelopeParts.IdempotencyKey))
            idempotencyKey = DecodeIdempotencyKey(source.Bytes().Span);

        var caller = header.Parts.HasFlag(EnvelopeParts.Inside) ? Caller.Inside : Caller.Nobody;
        if (header.Parts.HasFlag(EnvelopeParts.User))
        {
            var name = AuthRecords.ReadText(source.Bytes().Span);
            caller = AuthRules.IsName(name) ? Caller.User(name, source.Varint()) : throw new FormatException("the caller's user name is empty or too long");
        }
        else if (header.Parts.HasFlag(EnvelopeParts.External))
        {
            var (issuer, subject) = (AuthRecords.ReadName(ref source), AuthRecords.ReadName(ref source));
            caller = Caller.External(issuer, subject, AuthRecords.ReadNames(ref source, KeyspaceLimits.BindingsOfIssuerMax))
                ?? throw new FormatException("the caller's name is too long");
        }

        var body = payload[^source.Remaining..];
        var values = new CommandValues(verifies: verifiesValues);
        var command = ReadBody(header.Kind, ref source, ref values);
        source.ExpectEnd();
        if (header.FeatureLevel < Math.Max(values.FeatureLevel, FeatureLevelOf(header.Parts, command)))
            throw new FormatException($"the command is not supported at feature level {header.FeatureLevel}");
        return new DecodedCommand(
            new CommandEnvelope(header.Proposal, header.TimeMillis, idempotencyKey, caller), command, (byte)header.Kind, body, values.SavedBytes);
    }

    /// <summary>The bytes that identify equal requests, whichever node has encoded them.</summary>
    internal static ReadOnlySpan<byte> UncompressedBody(in DecodedCommand decoded)
    {
        if (decoded.SavedBytes == 0)
            return decoded.Body.Span;
        var (target, values) = (new ByteWriter(decoded.Body.Length + decoded.SavedBytes + 256), default(CommandValues));
        WriteBody(target, decoded.Command, ref values);
        return target.Written;
    }

    private static void WriteBody(ByteWriter target, Command command, ref CommandValues values)
    {
        switch (command)
        {
            case WriteCommand write:
                OperationCodec.Write(target, write.Operation, ref values, depth: 0);
                break;
            case CompactCommand compact:
                target.Varint(compact.Revision.Value);
                break;
            case RevertProgressCommand progress:
                target.Varint(progress.Revert.Revision);
                target.UInt64(progress.Revert.RangeHash);
                target.Flag(progress.IsFinished);
                break;
            case SetFeatureLevelCommand set:
                target.Varint(set.Level);
                break;
            case GrantLeaseCommand or RevokeLeaseCommand or CheckpointLeasesCommand:
                LeaseCodec.Write(target, command);
                break;
            case AuthCommand auth:
                AuthCodec.Write(target, auth);
                break;
            case AlarmCommand alarm:
                AlarmCodec.Write(target, alarm);
                break;
            case FollowCommand follow:
                FollowCodec.Write(target, follow, ref values);
                break;
            default:
                throw new ArgumentException($"No encoding for {command.GetType().Name}.", nameof(command));
        }
    }

    private static Command ReadBody(CommandKind kind, ref ByteReader source, ref CommandValues values)
    {
        switch (kind)
        {
            case CommandKind.Write or CommandKind.Revert:
                return new WriteCommand(OperationCodec.Read(ref source, ref values, depth: 0)) { IsRevert = kind == CommandKind.Revert };
            case CommandKind.Compact:
                return new CompactCommand(new Revision(source.VarintSigned()));
            case CommandKind.CompactForSize:
                return new CompactCommand(new Revision(source.VarintSigned()), CompactionCause.SizeLimit);
            case CommandKind.CompactEarly:
                return new CompactCommand(new Revision(source.VarintSigned()), CompactionCause.LackOfRoom);
            case CommandKind.RevertProgress:
                return new RevertProgressCommand(new RevertId(source.VarintSigned(), source.UInt64()), IsFinished: source.Flag());
            case CommandKind.SetFeatureLevel or CommandKind.SetFeatureLevelWithDefaultLimits:
                var level = source.Varint();
                return level <= uint.MaxValue
                    ? new SetFeatureLevelCommand((uint)level) { WithDefaultLimits = kind != CommandKind.SetFeatureLevel }
                    : throw new FormatException($"invalid feature level {level}");
            case CommandKind.RetiredOpenSession or CommandKind.RetiredCloseSession:
                source.Rest();
                return new RetiredCommand();
            case CommandKind.GrantLease or CommandKind.GrantBoundLease or CommandKind.RevokeLease or CommandKind.CheckpointLeases:
                return LeaseCodec.Read(kind, ref source);
            case CommandKind.Auth:
                return AuthCodec.Read(ref source);
            case CommandKind.Alarm:
                return AlarmCodec.ReadCommand(ref source);
            case CommandKind.Follow:
                return FollowCodec.Read(ref source, ref values);
            default:
                throw new FormatException($"command kind {(byte)kind} is unknown");
        }
    }

    private static CommandKind KindOf(Command command) => command switch
    {
        WriteCommand write => write.IsRevert ? CommandKind.Revert : CommandKind.Write,
        CompactCommand { Cause: CompactionCause.SizeLimit } => CommandKind.CompactForSize,
        CompactCommand { Cause: CompactionCause.LackOfRoom } => CommandKind.CompactEarly,
        CompactCommand => CommandKind.Compact,
        RevertProgressCommand => CommandKind.RevertProgress,
        SetFeatureLevelCommand set => set.WithDefaultLimits ? CommandKind.SetFeatureLevelWithDefaultLimits : CommandKind.SetFeatureLevel,
        GrantLeaseCommand grant => grant.IsBound ? CommandKind.GrantBoundLease : CommandKind.GrantLease,
        RevokeLeaseCommand => CommandKind.RevokeLease,
        CheckpointLeasesCommand => CommandKind.CheckpointLeases,
        AuthCommand => CommandKind.Auth,
        AlarmCommand => CommandKind.Alarm,
        FollowCommand => CommandKind.Follow,
        RetiredCommand => throw new ArgumentException("A retired command is only read.", nameof(command)),
    };

    private static ushort FeatureLevelOf(EnvelopeParts parts, Command command)
    {
        var ofCaller = (parts & EnvelopeParts.Callers) switch
        {
            EnvelopeParts.None => Feature.Basic.Level,
            EnvelopeParts.External => KeyspaceLimits.IssuersFeatureLevel,
            _ => KeyspaceLimits.AuthFeatureLevel,
        };
        return (ushort)Math.Max(ofCaller, CommandTraits.Of(command).Feature.Level);
    }

    // Exact for a plain put, so that a large value that does not compress is copied only once. Other buffers may grow.
    private static int EstimateSizeBytes(in CommandEnvelope envelope, Command command) => command switch
    {
        WriteCommand { Operation: PutOperation put } when envelope is { IdempotencyKey: null, Caller.Name: null } =>
            CommandHeader.SizeBytes + OperationCodec.PutSizeBytes(put),
        WriteCommand { Operation: PutOperation put } => 256 + put.Key.Length + put.Value.Length,
        WriteCommand { Operation: TransactionOperation { Then: [PutOperation put] } } => 256 + (3 * put.Key.Length) + put.Value.Length,
        ChangesCommand changes => 256 + changes.Changes.Sum(change => change.SizeBytes),
        _ => 256,
    };

    private static byte[] EncodeIdempotencyKey(string key)
    {
        var bytes = StrictUtf8.GetBytes(key);
        if (bytes.Length is not (0 or > WriteOptions.IdempotencyKeyBytesMax))
            return bytes;
        throw new ArgumentException(
            $"An idempotency key must have 1 to {WriteOptions.IdempotencyKeyBytesMax} bytes, not {bytes.Length}.", nameof(key));
    }

    private static string DecodeIdempotencyKey(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is 0 or > WriteOptions.IdempotencyKeyBytesMax)
            throw new FormatException($"an idempotency key must have 1 to {WriteOptions.IdempotencyKeyBytesMax} bytes, not {bytes.Length}");
        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (DecoderFallbackException exception)
        {
            throw new FormatException("the idempotency key is not UTF-8", exception);
        }
    }
}

/// <param name="Body">The command's own bytes, without header and envelope.</param>
internal readonly record struct DecodedCommand(CommandEnvelope Envelope, Command Command, byte Kind, ReadOnlyMemory<byte> Body, int SavedBytes);
