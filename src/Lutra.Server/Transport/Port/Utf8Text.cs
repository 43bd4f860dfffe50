using System.Buffers;
using System.Text.Unicode;

namespace Lutra.Server.Transport.Port;

/// <summary>Input that must be UTF-8. Parsers report another encoding as a wrong type or a syntax error.</summary>
internal static class Utf8Text
{
    /// <summary>
    /// Whether the encoding explains why JSON failed to parse. Zero bytes give UTF-16 away. The characters at the ends of a segment may be
    /// incomplete, and are not judged.
    /// </summary>
    public static bool IsOtherEncoding(in ReadOnlySequence<byte> json)
    {
        foreach (var segment in json)
        {
            var bytes = segment.Span;
            var (first, last) = (bytes.IndexOfAnyInRange<byte>(0, 0x7f), bytes.LastIndexOfAnyInRange<byte>(0, 0x7f));
            if (bytes.Contains<byte>(0) || (first >= 0 && !Utf8.IsValid(bytes[first..last])))
                return true;
        }

        return false;
    }

    /// <summary>Files of Windows begin with a mark. In UTF-8 it means nothing (RFC 8259, section 8.1).</summary>
    public static ReadOnlySequence<byte> WithoutByteOrderMark(in ReadOnlySequence<byte> text) =>
        new SequenceReader<byte>(text).IsNext("\uFEFF"u8) ? text.Slice(3) : text;
}
