using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>The source has data that this cluster cannot store, so another watch or snapshot would only fail again.</summary>
/// <param name="key">The key whose change at that revision was refused; empty if it is unknown.</param>
internal sealed class RefusedDataException(string reason, long revision, ReadOnlyMemory<byte> key)
    : Exception($"{reason} Nothing more is copied until this node restarts, or that data is deleted and compacted in the source.")
{
    /// <summary>Finds out with reads of single keys.</summary>
    public async Task<bool> MayBeGoneAsync(SourceMember member, CancellationToken stop)
    {
        var newest = (await member.PositionAsync(stop)).Revision;
        if (newest < revision)
            return true;
        var floor = await CompactionMirror.FindAsync(member, revision, newest, stop);
        if (floor is null || key.IsEmpty)
            return floor is not null;
        var read = new V3.RangeRequest { Key = ByteString.CopyFrom(key.Span), Revision = floor.Value, KeysOnly = true };
        return (await member.RangeAsync(read, stop)).Kvs.All(kept => kept.ModRevision != revision);
    }
}
