using System.IO.Compression;
using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>Opens files and standard input for reading, also compressed ones.</summary>
internal static class InputFile
{
    private const int BytesMax = 16 * 1024 * 1024;

    /// <param name="path">A file, or - for standard input.</param>
    public static Stream Open(string path)
    {
        if (path == "-")
            return StandardInput.OpenRest();
        if (File.Exists(path))
            return File.OpenRead(path);
        throw new LutraException(LutraError.InvalidArgument, Directory.Exists(path)
            ? $"{FileNames.Show(path)} is a directory. Specify a file, or - for standard input."
            : $"The file {FileNames.Show(path)} does not exist. Specify another, or - for standard input.");
    }

    // The message of a decoder quotes bytes of the input.
    public static LutraException Unreadable(string path, Exception fault) => new(
        LutraError.InvalidArgument,
        $"{NameOf(path)} cannot be read: {(fault is DecoderFallbackException ? $"{TextInput.NotUtf16}." : FileNames.Shorten(fault.Message))}",
        fault);

    /// <summary>Reads what must fit in one request.</summary>
    /// <param name="what">Names the input at the start of a sentence.</param>
    public static async Task<byte[]> ReadAllAsync(Stream input, string what, CancellationToken cancellationToken)
    {
        using var all = new MemoryStream();
        var piece = new byte[64 * 1024];
        while (await input.ReadAsync(piece, cancellationToken) is > 0 and var read)
        {
            all.Write(piece, 0, read);
            if (all.Length > BytesMax)
            {
                throw new LutraException(
                    LutraError.TooLarge, $"{what} is longer than {BytesMax} bytes, which is too large for one request.");
            }
        }

        return all.ToArray();
    }

    public static bool IsGzip(ReadOnlySpan<byte> start) => start is [0x1f, 0x8b, ..];

    /// <summary>Returns the content as UTF-8 without a byte order mark. Unpacks gzip and converts UTF-16.</summary>
    public static async Task<Stream> ReadTextAsync(Stream input, CancellationToken cancellationToken)
    {
        var (start, whole) = await PeekAsync(input, cancellationToken);
        if (IsGzip(start))
            (start, whole) = await PeekAsync(new GZipStream(whole, CompressionMode.Decompress), cancellationToken);
        if (FileKind.FindOtherThanText(start) is { } other)
            throw new LutraException(LutraError.InvalidArgument, $"The input is {other}");
        var encoding = TextInput.EncodingOf(start);
        await whole.ReadExactlyAsync(new byte[encoding.Preamble.Length], cancellationToken);
        return encoding is UTF8Encoding ? whole : Encoding.CreateTranscodingStream(whole, encoding, TextFormat.Utf8);
    }

    private static string NameOf(string path) => path == "-" ? "Standard input" : FileNames.Show(path);

    private static async Task<(byte[] Start, Stream Whole)> PeekAsync(Stream input, CancellationToken cancellationToken)
    {
        var start = new byte[FileKind.DetectionBytes];
        var count = await input.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellationToken);
        return (start[..count], new PrefixedStream(start.AsMemory(0, count), input));
    }
}
