using System.Text;

namespace Lutra.Abstractions.Values;

/// <summary>
/// Reads text that people have saved or piped: UTF-8, unless a byte order mark says otherwise. Anything else ends the reading with a
/// <see cref="LutraException"/>, because replaced characters would silently merge different keys or passwords.
/// </summary>
/// <remarks><see cref="StreamReader"/> replaces invalid characters after a mark, and takes more of a pipe than was asked for.</remarks>
/// <param name="source">The name of the input in messages.</param>
internal sealed class TextInput(Stream input, string source) : TextReader
{
    public const string NotUtf8 = "it is not UTF-8 text. Save it as UTF-8, or convert it, such as with: iconv -f WINDOWS-1252 -t UTF-8";

    public const string NotUtf16 = "it is not valid UTF-16 text. Save it as UTF-8";

    private const string ZeroBytes = "it has zero bytes, as binary files and UTF-16 without a byte order mark do. Save it as UTF-8";

    private const int LineLengthMax = 16 * 1024 * 1024;

    // All throw on invalid input. A mark comes before those that it begins with.
    private static readonly Encoding[] Encodings =
    [
        new UTF32Encoding(false, true, true), new UTF32Encoding(true, true, true),
        new UnicodeEncoding(false, true, true), new UnicodeEncoding(true, true, true),
        new UTF8Encoding(true, true), new UTF8Encoding(false, true),
    ];

    private readonly Queue<char> decoded = new();
    private Stream bytes = input;
    private Encoding? encoding;
    private Decoder? decoder;
    private int lines;
    private bool isAfterCarriageReturn;

    public static string Decode(byte[] bytes, string source)
    {
        using var text = new TextInput(new MemoryStream(bytes), source);
        return text.ReadToEnd();
    }

    public static string ReadFile(string path) => Decode(File.ReadAllBytes(path), path);

    /// <summary>The encoding of a text that begins so. Its preamble is the mark that the text has.</summary>
    /// <exception cref="InvalidDataException">It is not text.</exception>
    public static Encoding EncodingOf(byte[] start)
    {
        var found = Encodings.First(each => start.AsSpan().StartsWith(each.Preamble));
        return found is UTF8Encoding && Array.IndexOf(start, (byte)0) >= 0 ? throw new InvalidDataException($"{ZeroBytes}.") : found;
    }

    /// <summary>The input after the last line. It is converted to UTF-8 if a mark has named another encoding.</summary>
    public Stream OpenRest() => encoding is null or UTF8Encoding ? bytes : Encoding.CreateTranscodingStream(bytes, encoding, Encoding.UTF8);

    public override int Read()
    {
        try
        {
            while (decoded.Count == 0 && DecodeMore())
            {
            }
        }
        catch (Exception fault) when (fault is DecoderFallbackException or InvalidDataException)
        {
            throw Unreadable(fault is InvalidDataException ? ZeroBytes : encoding is UTF8Encoding ? NotUtf8 : NotUtf16);
        }

        return !decoded.TryDequeue(out var next) ? -1 : next == 0 ? throw Unreadable(ZeroBytes) : next;
    }

    /// <summary>Never waits for more than the line, so lines can be typed into a pipe.</summary>
    public override string? ReadLine()
    {
        bytes = bytes as BufferedStream ?? new BufferedStream(bytes);
        return ReadLine(endsAtCarriageReturn: true);
    }

    /// <summary>Reads through the next line feed, and takes no byte after it, because another process may read those.</summary>
    public string? ReadLineExactly() => ReadLine(endsAtCarriageReturn: false)?.TrimEnd('\r');

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            bytes.Dispose();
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

    /// <summary>Decodes one byte, or at first as many as it takes to tell the encoding. False at the end.</summary>
    private bool DecodeMore()
    {
        if (decoder is null)
        {
            byte[] start = [];
            while (Encodings.Any(each => each.Preamble.Length > start.Length && each.Preamble.StartsWith(start))
                && bytes.ReadByte() is >= 0 and var first)
                start = [.. start, (byte)first];
            encoding = EncodingOf(start);
            decoder = encoding.GetDecoder();
            Decode(start.AsSpan(encoding.Preamble.Length), isEnd: false);
            return true;
        }

        var next = bytes.ReadByte();
        Decode(next < 0 ? [] : [(byte)next], isEnd: next < 0);
        return next >= 0;
    }

    private void Decode(ReadOnlySpan<byte> piece, bool isEnd)
    {
        Span<char> characters = stackalloc char[4];
        foreach (var character in characters[..decoder!.GetChars(piece, characters, isEnd)])
            decoded.Enqueue(character);
    }

    private LutraException Unreadable(string cause) =>
        new(LutraError.InvalidArgument, $"Cannot read {source}{(lines > 0 ? $" after line {lines}" : "")}: {cause}.");
}
