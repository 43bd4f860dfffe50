using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// Computes a number that identifies a restored state, never 0. It is equal if the file and the options that affect the state are equal
/// (<see cref="Formation.Identity.NodeIdentity.BaseState"/>).
/// </summary>
internal static class BaseStateName
{
    private const long ByClock = -2;

    // Earlier releases make another state from the same file, so their nodes must not join.
    private const byte StateVersion = 1;

    public static UInt128 Of(ReadOnlySpan<byte> snapshotSha256, long? revisionJump)
    {
        Span<byte> source = stackalloc byte[SHA256.HashSizeInBytes + sizeof(long) + 1];
        snapshotSha256.CopyTo(source);
        BinaryPrimitives.WriteInt64LittleEndian(source[SHA256.HashSizeInBytes..], revisionJump ?? ByClock);
        source[^1] = StateVersion;
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(source, digest);
        var name = BinaryPrimitives.ReadUInt128LittleEndian(digest);
        return name == 0 ? 1 : name;
    }
}
