using System.Globalization;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Manifests;

/// <param name="Checksum">CRC32C of the whole file.</param>
internal sealed record ManifestTable(
    ulong Number, long LengthBytes, uint Checksum, ReadOnlyMemory<byte> SmallestKey, ReadOnlyMemory<byte> LargestKey)
{
    private const string Suffix = ".table";
    private const int Digits = 16;

    /// <summary>Null unless this process has written the table.</summary>
    public LowestVersions? Lowest { get; private init; }

    public string Path => PathOf(Number);

    public static ManifestTable From(ulong number, TableSummary summary) =>
        new(number, summary.LengthBytes, summary.Checksum, summary.SmallestKey, summary.LargestKey) { Lowest = summary.Lowest };

    /// <summary>For example "tables/0000000000000001.table".</summary>
    public static string PathOf(ulong number) => $"{ManifestFile.Folder}/{number.ToString("D16", CultureInfo.InvariantCulture)}{Suffix}";

    /// <summary>False if the name is not that of a table.</summary>
    public static bool TryParseName(string name, out ulong number)
    {
        number = 0;
        return name.Length >= Digits + Suffix.Length && name.EndsWith(Suffix, StringComparison.Ordinal)
            && ulong.TryParse(name.AsSpan(0, name.Length - Suffix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }
}
