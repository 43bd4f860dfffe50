using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Stores idempotency keys with a hash of the request and its outcome. A key expires after <see cref="KeyspaceLimits.IdempotencyMillis"/>
/// of the log's time or after
/// <see cref="KeyspaceLimits.IdempotencyKeysMax"/> later keys. Both follow from the log, so every node decides alike.
/// </summary>
internal sealed class IdempotencyTable(TableStore tables)
{
    private readonly ByteWriter value = new();
    private readonly ByteWriter outcomeBytes = new();

    public IdempotencyRecord? Find(in DecodedCommand command, UInt128 requestHash, in StateRecord state)
    {
        var (key, user) = (command.Envelope.IdempotencyKey!, UserOf(command.Envelope, state));
        if (Find(key, user, state) is { } own)
            return own;

        // The first attempt of this very request may be from before keys had users, or before authentication was enabled.
        if (user is null || Find(key, user: null, state) is not { } earlier)
            return null;

        // That attempt may have derived another lease from the key, so a different hash does not prove a different request.
        return earlier.RequestHash == requestHash || (command.Command is WriteCommand write && HasLease(write.Operation)) ? earlier : null;
    }

    public void Put(in CommandEnvelope envelope, UInt128 requestHash, in Outcome outcome, ref StateRecord state, ulong index)
    {
        state = state with { IdempotencyNumber = state.IdempotencyNumber + 1 };
        outcomeBytes.Clear();
        OutcomeCodec.Write(outcomeBytes, outcome);
        value.Clear();
        IdempotencyRecord.Write(value, state.IdempotencyNumber, state.TimeMillis, requestHash, outcomeBytes.Written);
        tables.Put(IdempotencyRecord.KeyOf(envelope.IdempotencyKey!, UserOf(envelope, state)), index, value.Written);
    }

    /// <summary>A hash of the command's kind and body. Equal requests have equal bytes, no matter who proposes them and when.</summary>
    public static UInt128 HashOf(in DecodedCommand command)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData([command.Kind]);
        hash.AppendData(CommandCodec.UncompressedBody(command));
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt128LittleEndian(digest);
    }

    private static bool HasLease(Operation operation) => operation is PutOperation { Lease: not 0 }
        || (operation is TransactionOperation transaction && transaction.Then.Concat(transaction.Else).Any(HasLease));

    private static string? UserOf(in CommandEnvelope envelope, in StateRecord state) =>
        state.FeatureLevel >= KeyspaceLimits.UserIdempotencyFeatureLevel ? envelope.Caller.Name : null;

    private IdempotencyRecord? Find(string idempotencyKey, string? user, in StateRecord state)
    {
        if (!tables.TryGet(IdempotencyRecord.KeyOf(idempotencyKey, user), ulong.MaxValue, out _, out var bytes))
            return null;
        var record = IdempotencyRecord.Read(bytes);
        return record.IsForgotten(state) ? null : record;
    }
}
