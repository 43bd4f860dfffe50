using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Lutra.Storage.Tables.Reading;

/// <summary>The order of entries in memory and on disk: key bytes ascending (unsigned), then version descending.</summary>
internal static class EntryOrder
{
    private const int InlineBytes = 64;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Compare(ReadOnlySpan<byte> leftKey, ulong leftVersion, ReadOnlySpan<byte> rightKey, ulong rightVersion)
    {
        var sharedBytes = Math.Min(leftKey.Length, rightKey.Length);
        var byKey = sharedBytes is >= sizeof(ulong) and <= InlineBytes
            ? CompareWords(leftKey, rightKey, sharedBytes)
            : leftKey.SequenceCompareTo(rightKey);
        return byKey != 0 ? byKey : rightVersion.CompareTo(leftVersion);
    }

    /// <summary>A few words take less time than a call. The last word may overlap the one before it, whose bytes were equal.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int CompareWords(ReadOnlySpan<byte> leftKey, ReadOnlySpan<byte> rightKey, int sharedBytes)
    {
        for (var at = 0; at < sharedBytes; at += sizeof(ulong))
        {
            var wordAt = Math.Min(at, sharedBytes - sizeof(ulong));
            var left = BinaryPrimitives.ReadUInt64BigEndian(leftKey.Slice(wordAt, sizeof(ulong)));
            var right = BinaryPrimitives.ReadUInt64BigEndian(rightKey.Slice(wordAt, sizeof(ulong)));
            if (left != right)
                return left < right ? -1 : 1;
        }

        return leftKey.Length - rightKey.Length;
    }
}
