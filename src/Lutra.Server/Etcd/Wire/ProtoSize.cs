using System.Numerics;
using System.Runtime.CompilerServices;

namespace Lutra.Server.Etcd.Wire;

/// <summary>Computes the sizes of what <see cref="ProtoWriter"/> writes, including the tag. Field numbers are from 1 to 15.</summary>
internal static class ProtoSize
{
    public const int VarintBytesMax = 10;

    public static int Number(long value) => Number((ulong)value);

    public static int Number(ulong value) => value == 0 ? 0 : 1 + Varint(value);

    public static int Flag(bool value) => value ? 2 : 0;

    public static int Bytes(ReadOnlySpan<byte> value) => value.IsEmpty ? 0 : Message(value.Length);

    public static int Message(int sizeBytes) => checked(1 + Varint((ulong)sizeBytes) + sizeBytes);

    // ceil(bits / 7): 9/64 is slightly more than 1/7, and exact for up to 64 bits.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Varint(ulong value) => value < 1 << 7 ? 1 : value < 1 << 14 ? 2 : ((BitOperations.Log2(value | 1) * 9) + 73) / 64;
}
