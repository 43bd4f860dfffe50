using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout.Etcd;

/// <summary>
/// A version of a key in etcd's files: the revision and an <c>mvccpb.KeyValue</c>, which has only the key if the key was deleted.
/// </summary>
internal static class EtcdRecord
{
    private const int KeyField = 1, CreateRevisionField = 2, ModRevisionField = 3, VersionField = 4, ValueField = 5, LeaseField = 6;

    /// <param name="revision">Receives the record's key.</param>
    /// <param name="value">Receives the record's value; may be the same writer.</param>
    public static void Write(ByteWriter revision, ByteWriter value, ReadOnlySpan<byte> key, in KeyVersion version)
    {
        var made = new EtcdRevision(version.ModRevision, version.Sub, version.IsTombstone);
        made.Write(revision.Reserved(made.SizeBytes));
        EtcdMessage.Bytes(value, KeyField, key);
        if (version.IsTombstone)
            return;
        EtcdMessage.Number(value, CreateRevisionField, version.CreateRevision);
        EtcdMessage.Number(value, ModRevisionField, version.ModRevision);
        EtcdMessage.Number(value, VersionField, version.Version);
        EtcdMessage.Bytes(value, ValueField, version.Value.Decode().Span);
        EtcdMessage.Number(value, LeaseField, version.Lease);
    }

    /// <summary>Null for a record without a key, which etcd writes to raise the revision.</summary>
    /// <exception cref="FormatException">The record is invalid.</exception>
    public static (ReadOnlyMemory<byte> Key, KeyVersion Version)? Read(EtcdRevision revision, ReadOnlyMemory<byte> value)
    {
        if (value.IsEmpty)
            return null;
        if (revision.Main < 1 || revision.Sub > uint.MaxValue)
            throw new FormatException($"a key has the invalid revision {revision.Main}, sub-revision {revision.Sub}");
        ReadOnlyMemory<byte> key = default, bytes = default;
        var (createRevision, modRevision, version, lease) = (0L, 0L, 0L, 0L);
        var message = new EtcdMessageReader(value);
        while (message.Next() is not 0 and var field)
        {
            switch (field)
            {
                case KeyField:
                    key = message.Bytes();
                    break;
                case CreateRevisionField:
                    createRevision = message.Number();
                    break;
                case ModRevisionField:
                    modRevision = message.Number();
                    break;
                case VersionField:
                    version = message.Number();
                    break;
                case ValueField:
                    bytes = message.Bytes();
                    break;
                case LeaseField:
                    lease = message.Number();
                    break;
                default:
                    message.Skip();
                    break;
            }
        }
        if (key.IsEmpty)
            throw new FormatException($"the key of revision {revision.Main} is empty");
        if (revision.IsTombstone)
            return (key, new KeyVersion(revision.Main, IsTombstone: true, (uint)revision.Sub, 0, 0, 0, default));
        if (modRevision != revision.Main || createRevision < 1 || createRevision > modRevision || version < 1)
            throw new FormatException($"the key of revision {revision.Main} has inconsistent revisions");
        return (key, new KeyVersion(modRevision, IsTombstone: false, (uint)revision.Sub, createRevision, version, lease, bytes));
    }
}
