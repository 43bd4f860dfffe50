namespace Lutra.Cli.Input;

/// <summary>Recognizes files of other kinds, so that an error can say what a command was given.</summary>
internal static class FileKind
{
    /// <summary>The number of bytes that detection needs, unless the file is shorter.</summary>
    public const int DetectionBytes = 512;

    public const string SettingsAdvice = "For a settings file (JSON, YAML or .env), use: lutra apply FILE --prefix PREFIX";

    private const string Unpack = "Unpack it first, or use gzip.";
    private const string Restore = "Use: lutra snapshot restore.";

    private static readonly (int At, byte[] Mark, string Text)[] others =
    [
        (0, [0x28, 0xb5, 0x2f, 0xfd], $"compressed with zstd. {Unpack}"),
        (0, [0xfd, (byte)'7', (byte)'z', (byte)'X'], $"compressed with xz. {Unpack}"),
        (0, [(byte)'B', (byte)'Z', (byte)'h'], $"compressed with bzip2. {Unpack}"),
        (0, [(byte)'P', (byte)'K', 3, 4], $"a ZIP archive. {Unpack}"),
        (257, [.. "ustar"u8], "a tar archive. Unpack it first."),
    ];

    private static readonly (int At, byte[] Mark, string Text)[] snapshots =
    [
        (0, [.. "LutraSnp"u8], $"a snapshot. {Restore}"),
        (16, [0xed, 0xda, 0x0c, 0xed], $"a snapshot of etcd. {Restore}"),
    ];

    /// <summary>Describes a file that is not text; null if it may be text.</summary>
    public static string? FindOtherThanText(ReadOnlySpan<byte> start) => Find(others, start) ?? Find(snapshots, start);

    /// <summary>Describes a file that is not a snapshot; null if it may be one.</summary>
    public static string? FindOtherThanSnapshot(ReadOnlySpan<byte> start) => Find(others, start) ?? start switch
    {
        [] => "empty.",
        [(byte)'{' or (byte)'[', ..] => "JSON. Use: lutra import.",
        _ => null,
    };

    private static string? Find((int At, byte[] Mark, string Text)[] kinds, ReadOnlySpan<byte> start)
    {
        foreach (var (at, mark, text) in kinds)
        {
            if (start.Length > at && start[at..].StartsWith(mark))
                return text;
        }

        return null;
    }
}
