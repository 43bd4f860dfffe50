using System.Globalization;
using System.Text;

namespace Lutra.Abstractions.Keys;

/// <summary>The names of the entries of a lock or an election: its name, a slash, and the entry's own lease in hexadecimal.</summary>
internal static class LockKeys
{
    public static byte[] SuffixOf(long lease) => Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture));

    /// <param name="suffix">The key without the name and its slash.</param>
    public static bool IsEntry(ReadOnlySpan<byte> suffix, long lease) => lease != 0 && suffix.SequenceEqual(SuffixOf(lease));
}
