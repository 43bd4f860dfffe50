namespace Lutra.Simulation.Workloads;

/// <summary>Contents for values whose size matters, because zeros would take no space once they are compressed.</summary>
internal static class Filler
{
    private static readonly byte[] letters = new Random(1).GetItems("abcdefghijklmnopqrstuvwxyz"u8, ushort.MaxValue);

    public static byte[] Incompressible(int length) => letters[..length];

    /// <summary>Every other length compresses by about a third.</summary>
    public static byte[] Mixed(int length)
    {
        var value = Incompressible(length);
        if (length % 2 == 1)
            value.AsSpan(length * 2 / 3).Fill((byte)'.');
        return value;
    }
}
