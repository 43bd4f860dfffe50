using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Lutra.Abstractions.Text;

/// <summary>Makes text from outside safe for a log or a terminal: control characters and invalid UTF-8 become \xNN.</summary>
internal static class PrintableText
{
    private const int EscapeLength = 4;

    // What stands for each byte by itself. Binary values would defeat the prediction of a branch between characters and escapes.
    private static readonly Form[] Forms =
        [.. Enumerable.Range(0, 256).Select(each => new Form(each is >= ' ' and <= '~' ? $"{(char)each}" : $"\\x{each:x2}"))];

    // The first bytes of control characters in UTF-8.
    private static readonly SearchValues<byte> ControlStarts =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(each => (byte)each), 0x7f, 0xc2]);

    /// <param name="text">Any text.</param>
    /// <param name="keepsLines">Line ends and tabs stay. Otherwise the result is one line.</param>
    public static string Of(string text, bool keepsLines = false) =>
        text.AsSpan().ContainsAnyInRange('\0', '\x1f') || text.AsSpan().ContainsAnyInRange('\x7f', '\x9f')
            ? Of(Encoding.UTF8.GetBytes(text), keepsLines)
            : text;

    public static string Of(ReadOnlySpan<byte> bytes, bool keepsLines = false)
    {
        if (IsPlain(bytes))
            return Encoding.UTF8.GetString(bytes);
        var buffer = ArrayPool<byte>.Shared.Rent(bytes.Length * EscapeLength);
        var text = Encoding.UTF8.GetString(buffer, 0, Escape(bytes, buffer, keepsLines));
        ArrayPool<byte>.Shared.Return(buffer);
        return text;
    }

    /// <summary>Writes the text as one line of UTF-8.</summary>
    public static void Write(ReadOnlySpan<byte> bytes, IBufferWriter<byte> target)
    {
        if (IsPlain(bytes))
            target.Write(bytes);
        else
            target.Advance(Escape(bytes, target.GetSpan(bytes.Length * EscapeLength), keepsLines: false));
    }

    /// <summary>Cuts a longer text, and marks the cut.</summary>
    public static string Shorten(string text, int lengthMax = 60) =>
        text.Length <= lengthMax ? text : text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)] + "…";

    private static bool IsPlain(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~');

    /// <returns>The number of bytes written.</returns>
    private static int Escape(ReadOnlySpan<byte> bytes, Span<byte> target, bool keepsLines)
    {
        if (!Utf8.IsValid(bytes))
            return EscapeEach(bytes, target, keepsLines);

        // Text has long stretches that stay as they are.
        var length = 0;
        while (bytes.IndexOfAny(ControlStarts) is >= 0 and var start)
        {
            var end = start + (bytes[start..] is [0xc2, ..] or [(byte)'\r', (byte)'\n', ..] ? 2 : 1);
            bytes[..start].CopyTo(target[length..]);
            length += start + EscapeEach(bytes[start..end], target[(length + start)..], keepsLines);
            bytes = bytes[end..];
        }

        bytes.CopyTo(target[length..]);
        return length + bytes.Length;
    }

    /// <inheritdoc cref="Escape"/>
    private static int EscapeEach(ReadOnlySpan<byte> bytes, Span<byte> target, bool keepsLines)
    {
        var (forms, length) = (Forms, 0);
        for (var at = 0; at < bytes.Length;)
        {
            if (MayBeginKeptRune(bytes[at..], keepsLines) && KeptLength(bytes[at..]) is > 0 and var kept)
            {
                bytes.Slice(at, kept).CopyTo(target[length..]);
                (at, length) = (at + kept, length + kept);
                continue;
            }

            var form = forms[bytes[at++]];
            BinaryPrimitives.WriteUInt32LittleEndian(target[length..], form.PaddedBytes);
            length += form.Length;
        }

        return length;
    }

    /// <summary>The length of the first character if it is printable or part of a line's layout; otherwise 0.</summary>
    private static int KeptLength(ReadOnlySpan<byte> bytes) =>
        Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done
        && (!Rune.IsControl(rune) || rune.Value is '\n' or '\t' || bytes.StartsWith("\r\n"u8))
            ? length
            : 0;

    /// <summary>Whether the first two bytes have the form 11xxxxxx 10xxxxxx of UTF-8, or the first may be part of a line's layout.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool MayBeginKeptRune(ReadOnlySpan<byte> bytes, bool keepsLines) =>
        (bytes is [var first, var second, ..] && (((first << 8) | second) & 0xc0c0) == 0xc080) || (keepsLines && bytes[0] < ' ');

    private readonly struct Form(string text)
    {
        public uint PaddedBytes { get; } = BinaryPrimitives.ReadUInt32LittleEndian(Encoding.ASCII.GetBytes(text.PadRight(EscapeLength)));

        public int Length { get; } = text.Length;
    }
}
