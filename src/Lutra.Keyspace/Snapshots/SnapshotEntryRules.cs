using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Raft;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// Validates the entries of a snapshot. Checksums prove only that somebody wrote these bytes; this proves that a keyspace could have.
/// </summary>
internal sealed class SnapshotEntryRules(SnapshotHeader header)
{
    private byte[] lastKey = [];
    private int lastKeyBytes;
    private StateRecord state;
    private bool hasState;
    private int users;
    private int roles;
    private int issuers;
    private int quotas;

    public long LogTimeMillis => state.TimeMillis;

    /// <exception cref="FormatException">The entry is invalid.</exception>
    public void Check(ReadOnlySpan<byte> key, ulong version, ReadOnlyMemory<byte> value)
    {
        Require(key.Length > 0 && key.SequenceCompareTo(lastKey.AsSpan(0, lastKeyBytes)) > 0, "its keys are not in order");
        Require(hasState || key.SequenceEqual(TableKeys.State), "the first entry is not the state record");
        Remember(key);
        Require(key[0] == TableKeys.User || version <= header.Position.Index.Value, "an entry is newer than the snapshot");
        switch (key[0])
        {
            case TableKeys.Small:
                CheckSmall(key, value);
                break;
            case TableKeys.RetiredSessions:
                break;
            case TableKeys.Idempotency:
                OutcomeCodec.Read(IdempotencyRecord.Read(value).Outcome);
                break;
            case TableKeys.Leases:
                Require(key.Length == TableKeys.LeaseBytes && TableKeys.ReadLease(key) != 0, "a lease has an invalid ID");
                Require(LeaseRecord.Read(value) is { TtlSeconds: > 0, RemainingSeconds: >= 0 }, "a lease has no time to live");
                break;
            case TableKeys.LeaseKeys:
                Require(
                    key.Length > TableKeys.LeaseBytes && AttachmentRecord.IsAttached(value.Span),
                    "a key attachment has an invalid lease ID");
                break;
            case TableKeys.Users:
                Require(AuthRecords.ReadUser(AuthRecords.NameOf(key), value) is not null, "the snapshot contains a deleted user");
                Require(++users <= KeyspaceLimits.UsersMax, "it has too many users");
                break;
            case TableKeys.Roles:
                Require(AuthRecords.ReadRole(AuthRecords.NameOf(key), value) is not null, "the snapshot contains a deleted role");
                Require(++roles <= KeyspaceLimits.RolesMax, "it has too many roles");
                break;
            case TableKeys.Issuers:
                Require(IssuerRecord.Read(AuthRecords.NameOf(key), value) is not null, "the snapshot contains a deleted issuer");
                Require(++issuers <= KeyspaceLimits.IssuersMax, "it has too many issuers");
                break;
            case TableKeys.Quotas:
                Require(QuotaRecord.Read(AuthRecords.NameOf(key), value) is not null, "the snapshot contains a deleted quota");
                Require(++quotas <= KeyspaceLimits.QuotasMax, "it has too many quotas");
                break;
            case TableKeys.User:
                CheckUser(key, version, value);
                break;
            default:
                throw new FormatException($"unknown key prefix {key[0]:x2}");
        }
    }

    /// <summary>Call it after the last entry.</summary>
    /// <exception cref="FormatException">The state record has other counts.</exception>
    public void CheckCounts(long keys, long leases) =>
        Require((state.Keys, state.Leases) == (keys, leases), "the key or lease count does not match the state record");

    private void CheckSmall(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        if (key.SequenceEqual(TableKeys.Configuration))
        {
            Configuration.Decode(value.Span);
            return;
        }
        if (key.SequenceEqual(TableKeys.Auth))
        {
            AuthRecords.ReadSum(value);
            return;
        }
        if (key.SequenceEqual(TableKeys.Alarms))
        {
            AlarmRecord.Read(value);
            return;
        }
        Require(key.SequenceEqual(TableKeys.State), "unknown record type");
        state = StateRecord.Read(value);
        Require(!state.AwaitsJump, "the state belongs to no cluster");
        Require(state.ClearedAt == 0, "the state is that of a standby");
        Require(state.Revision >= 1 && state.Revision == header.Revision.Value,
            "the revision of the state record does not match the header");
        Require(state.Floor <= state.Revision && state.TimeMillis >= 0 && state.Leases >= 0, "the state record is invalid");
        if (state.FeatureLevel > KeyspaceLimits.FeatureLevel)
            throw new FormatException($"it requires feature level {state.FeatureLevel}, but this version supports up to {KeyspaceLimits.FeatureLevel}; upgrade Lutra");
        hasState = true;
    }

    private void CheckUser(ReadOnlySpan<byte> key, ulong version, ReadOnlyMemory<byte> value)
    {
        Require(key.Length is > 1 and <= 1 + KeyspaceLimits.KeyBytesMax, "a key is too short or too long");
        Require(version >= 1 && version <= (ulong)header.Revision.Value, "a key's revision is newer than the snapshot");
        var found = KeyVersion.Read(version, value);
        Require(
            !found.IsTombstone && found.CreateRevision >= 1 && found.CreateRevision <= found.ModRevision && found.Version >= 1,
            "a key has inconsistent revisions");
        found.Value.Verify();
    }

    private void Remember(ReadOnlySpan<byte> key)
    {
        if (lastKey.Length < key.Length)
            lastKey = new byte[key.Length * 2];
        key.CopyTo(lastKey);
        lastKeyBytes = key.Length;
    }

    private static void Require(bool holds, string fault)
    {
        if (!holds)
            throw new FormatException(fault);
    }
}
