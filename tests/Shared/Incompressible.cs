using System.Text;

namespace Lutra.Testing;

/// <summary>Values that take their full size in the log and the tables. The same length always gives the same value.</summary>
internal static class Incompressible
{
    public static byte[] Bytes(int length) => new Random(length).GetItems("abcdefghijklmnopqrstuvwxyz"u8, length);

    public static string Text(int length) => Encoding.ASCII.GetString(Bytes(length));
}
