using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Node.Backup.Format;

/// <summary>
/// What the name of a base copy's manifest says. The copy is the whole state at <see cref="Point"/>, with history, because later entries may
/// read it. Its parts have table entries (bytes key, varint version, bytes value), and the manifest is written after them.
/// </summary>
/// <param name="Writer">The id of the node that wrote it, so that no node overwrites another's.</param>
internal readonly partial record struct BaseCopy(BackupPoint Point, ulong Writer, int Parts)
{
    public const string Directory = "bases/";
    public const string PartsDirectory = "parts/";

    public string Name => $"{Directory}{Point.Index:D16}-{Writer:x16}-{Point.Revision}-{Point.TimeMillis:D13}-{Parts}";

    public string PartsPrefix => $"{PartsDirectory}{Point.Index:D16}-{Writer:x16}/";

    /// <summary>Null for other files.</summary>
    public static BaseCopy? Parse(string name)
    {
        if (Manifest().Match(name) is not { Success: true, Groups: var fields })
            return null;
        var parsed = new BaseCopy(new BackupPoint(Number(fields[1]), Number(fields[3]), Number(fields[4])), Hex(fields[2]), (int)Number(fields[5]));
        return parsed.Name == name ? parsed : null;
    }

    /// <summary>The index and writer of the copy that a part belongs to; null for other files.</summary>
    public static (long Index, ulong Writer, int Part)? ParsePart(string name) =>
        Part().Match(name) is { Success: true, Groups: var fields } ? (Number(fields[1]), Hex(fields[2]), (int)Number(fields[3])) : null;

    /// <param name="part">From 0.</param>
    public string PartName(int part) => $"{PartsPrefix}{part:D8}";

    private static long Number(Group field) => long.Parse(field.ValueSpan, CultureInfo.InvariantCulture);

    private static ulong Hex(Group field) => ulong.Parse(field.ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [GeneratedRegex("^bases/([0-9]{16})-([0-9a-f]{16})-([0-9]{1,18})-([0-9]{13,15})-([1-9][0-9]{0,7})$")]
    private static partial Regex Manifest();

    [GeneratedRegex("^parts/([0-9]{16})-([0-9a-f]{16})/([0-9]{8})$")]
    private static partial Regex Part();
}
