using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Storage.Checksums;

namespace Lutra.Storage.Log;

/// <summary>The owner of a log: written into every segment and checked when it is opened.</summary>
internal readonly record struct LogIdentity(ClusterId Cluster, NodeId Node)
{
    /// <summary>
    /// The checksum seed of segment <paramref name="number"/> (slot files use 0). It makes records of another cluster, node or segment
    /// invalid, including old records in a recycled segment.
    /// </summary>
    internal uint Seed(ulong number)
    {
        Span<byte> bytes = stackalloc byte[32];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, Cluster.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], Node.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[24..], number);
        return Crc32C.Compute(bytes);
    }
}
