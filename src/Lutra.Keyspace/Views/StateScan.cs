using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Views;

/// <summary>
/// Reads every live entry in table order, and hashes them (lengths, key, version, value). It skips entries that a merge would drop, because
/// another node may have merged already. The hash leaves out the version of the state record, which depends on how often the node published.
/// </summary>
/// <param name="cursor">Owned by the scan.</param>
internal sealed class StateScan(TableCursor cursor) : IDisposable
{
    private readonly EntryHash hash = new();
    private readonly KeyspaceMergePass alive = new(includesOldest: true);
    private bool hasBegun;

    /// <summary>Valid, like the value, until the next call.</summary>
    public ReadOnlySpan<byte> Key => cursor.Key;

    public ulong Version => cursor.Version;

    public ReadOnlyMemory<byte> Value => cursor.Value;

    /// <summary>Null until the last entry was read.</summary>
    public UInt128? Hash { get; private set; }

    public bool Next()
    {
        while (Hash is null && (hasBegun ? cursor.Next() : cursor.Seek([], ulong.MaxValue)))
        {
            hasBegun = true;
            if (!alive.Keep(Key, Version, Value.Span))
                continue;
            var isState = Key.SequenceEqual(TableKeys.State);
            hash.Entry.Bytes(Key);
            hash.Entry.Varint(isState ? 0 : Version);
            if (isState)
                StateRecord.Read(Value).Write(hash.Entry);
            else
                hash.Entry.Bytes(Value.Span);
            hash.EndEntry();
            return true;
        }

        Hash ??= hash.End();
        return false;
    }

    public void Dispose()
    {
        cursor.Dispose();
        hash.Dispose();
    }
}
