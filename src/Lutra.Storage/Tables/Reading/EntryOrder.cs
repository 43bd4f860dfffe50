using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Lutra.Storage.Tables;

/// <summary>The order of entries in memory and on disk: key bytes ascending (unsigned), then version descending.</summary>
internal static class EntryOrder
{
    private const int InlineBytes = 32;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Compare(ReadOnlySpan<byte> leftKey, ulong leftVersion, ReadOnlySpan<byte> rightKey, ulong rightVersion)
    {
        // Most keys differ within a few words, which take less time than the call for the rest.
        var at = 0;
        for (var end = Math.Min(InlineBytes, Math.Min(leftKey.Length, rightKey.Length)); at + sizeof(ulong) <= end; at += sizeof(ulong))
        {
            var left = BinaryPrimitives.ReadUInt64BigEndian(leftKey[at..]);
            var right = BinaryPrimitives.ReadUInt64BigEndian(rightKey[at..]);
            if (left != right)
                return left < right ? -1 : 1;
        }

        var byKey = leftKey[at..].SequenceCompareTo(rightKey[at..]);
        return byKey != 0 ? byKey : rightVersion.CompareTo(leftVersion);
    }
}
