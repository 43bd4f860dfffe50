using System.Text;

namespace Lutra.Abstractions.Text;

/// <summary>
/// Reads text that people have saved or piped: UTF-8, unless a byte order mark says otherwise. Anything else ends the reading with a
/// <see cref="LutraException"/>, because replaced characters would silently merge different keys or passwords.
/// </summary>
/// <param name="source">The name of the input in messages.</param>
internal sealed class TextInput(Stream input, string source) : TextReader
{
    public const string NotUtf8 = "it is not UTF-8 text. Save it as UTF-8, or convert it, such as with: iconv -f WINDOWS-1252 -t UTF-8";

    public const string NotUtf16 = "it is not valid UTF-16 text. Save it as UTF-8";

    private const string ZeroBytes = "it has zero bytes, as binary files and UTF-16 without a byte order mark do. Save it as UTF-8";

    private const int LineLengthMax = 16 * 1024 * 1024;

    // Unicode reserves it for use within a program. An exception would come too early, because the reader decodes a whole buffer ahead.
    private const char InvalidUtf8 = '\ufdd0';

    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{InvalidUtf8}"));

    private readonly StreamReader reader = new(input, Utf8);
    private int lines;
    private bool isAfterCarriageReturn;

    public static string Decode(byte[] bytes, string source)
    {
        using var text = new TextInput(new MemoryStream(bytes), source);
        return text.ReadToEnd();
    }

    public static string ReadFile(string path) => Decode(File.ReadAllBytes(path), path);

    /// <summary>For parsers of bytes: the encoding of a text that begins so, with its mark. It throws on invalid input.</summary>
    /// <exception cref="InvalidDataException">It is not text.</exception>
    public static Encoding EncodingOf(byte[] start)
    {
        using var lenient = new StreamReader(new MemoryStream(start), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        if (lenient.ReadToEnd().Contains('\0', StringComparison.Ordinal))
            throw new InvalidDataException($"{ZeroBytes}.");
        var strict = (Encoding)lenient.CurrentEncoding.Clone();
        (strict.DecoderFallback, strict.EncoderFallback) = (DecoderFallback.ExceptionFallback, EncoderFallback.ExceptionFallback);
        return strict;
    }

    public override int Read() => reader.Read() switch
    {
        0 => throw Unreadable(ZeroBytes),
        InvalidUtf8 => throw Unreadable(NotUtf8),

        // The encodings that the reader chooses by itself replace what is invalid.
        '\ufffd' when reader.CurrentEncoding is not UTF8Encoding => throw Unreadable(NotUtf16),
        var next => next,
    };

    /// <summary>Never waits for more than the line, so lines can be typed into a pipe.</summary>
    public override string? ReadLine() => ReadLine(endsAtCarriageReturn: true);

    /// <summary>Reads a line with all of its ending, for input that does not go on as lines.</summary>
    public string? ReadThroughLineFeed() => ReadLine(endsAtCarriageReturn: false)?.TrimEnd('\r');

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            reader.Dispose();
        base.Dispose(disposing);
    }

    private string? ReadLine(bool endsAtCarriageReturn)
    {
        var next = Read();
        if (next == '\n' && isAfterCarriageReturn)
            next = Read();
        if (next < 0)
            return null;
        var line = new StringBuilder();
        for (; next is not (< 0 or '\n') && !(next == '\r' && endsAtCarriageReturn); next = Read())
        {
            if (line.Append((char)next).Length > LineLengthMax)
                throw new LutraException(LutraError.TooLarge, $"Line {lines + 1} of {source} is longer than {LineLengthMax} characters.");
        }

        (lines, isAfterCarriageReturn) = (lines + 1, next == '\r');

        // Joined files may have a mark in the middle.
        return line.ToString().TrimStart('\ufeff');
    }

    private LutraException Unreadable(string cause) =>
        new(LutraError.InvalidArgument, $"Cannot read {source}{(lines > 0 ? $" after line {lines}" : "")}: {cause}.");
}
