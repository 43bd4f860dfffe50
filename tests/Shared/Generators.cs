using FsCheck;
using FsCheck.Fluent;

namespace Lutra.Testing;

/// <summary>Generators that span their ranges. FsCheck's defaults keep most types of numbers within 100 of zero, and are banned.</summary>
internal static class Generators
{
    public static Gen<byte> Byte { get; } = Gen.Choose(0, byte.MaxValue).Select(number => (byte)number);

    public static Gen<(byte, byte)> TwoBytes { get; } = from first in Byte from second in Byte select (first, second);

    public static Gen<(byte, byte, byte)> ThreeBytes { get; } =
        from first in Byte from second in Byte from third in Byte select (first, second, third);

    /// <summary>Arrays of up to 100 elements by default. One that fails is shrunk by leaving elements out.</summary>
    public static Arbitrary<T[]> Arrays<T>(this Gen<T> element) => Arb.From(element.ArrayOf(), Shorter);

    public static byte[] NextArray(this Random random, int lengthMax)
    {
        var bytes = new byte[random.Next(lengthMax + 1)];
        random.NextBytes(bytes);
        return bytes;
    }

    private static IEnumerable<T[]> Shorter<T>(T[] elements)
    {
        for (var piece = elements.Length / 2; piece > 0; piece /= 2)
        {
            for (var from = 0; from + piece <= elements.Length; from += piece)
                yield return [.. elements[..from], .. elements[(from + piece)..]];
        }
    }
}
