using System.Numerics;

namespace Lutra.Keyspace.Views;

/// <summary>
/// Combines the checksums of consecutive parts, from the last part to the first. A CRC is linear: that of A followed by B is
/// crc(A) · x^(bits of B) + crc(B), modulo the polynomial.
/// </summary>
internal sealed class Crc32CSuffix
{
    // The highest bit is the coefficient of x^0.
    private const uint Polynomial = 0x82F63B78;
    private const uint One = 1u << 31;

    private uint checksum;
    private uint shift = One;

    public void Prepend(uint partChecksum, int partBytes)
    {
        checksum = After(partChecksum);

        // Each zero byte multiplies the state by x^8.
        for (; partBytes >= sizeof(ulong); partBytes -= sizeof(ulong))
            shift = BitOperations.Crc32C(shift, 0UL);
        for (; partBytes > 0; partBytes--)
            shift = BitOperations.Crc32C(shift, (byte)0);
    }

    /// <summary>The checksum of the bytes that <paramref name="prefix"/> covers, followed by the parts.</summary>
    public uint After(uint prefix)
    {
        var sum = checksum;
        for (var term = shift; prefix != 0; prefix <<= 1)
        {
            sum ^= (prefix >> 31) * term;
            term = (term >> 1) ^ ((term & 1) * Polynomial);
        }

        return sum;
    }
}
