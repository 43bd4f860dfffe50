using System.Runtime.CompilerServices;
using Lutra.Abstractions.Text;

namespace Lutra.Server.Logging;

/// <summary>A copy of the beginning of a request's range, without an allocation. The request itself is released before it ends.</summary>
internal struct RequestedKeys
{
    private const int BytesMax = 80;

    private Bound from;
    private Bound end;
    private Shape shape;

    public RequestedKeys(KeyRange range)
    {
        var first = range.From.Span;
        var after = range.End.GetValueOrDefault().Span;
        shape = range.End is null ? first.IsEmpty ? Shape.None : Shape.Key
            : after.IsEmpty ? first is [] or [0] ? Shape.All : Shape.From
            : first.Length == after.Length && first[^1] + 1 == after[^1] && after.StartsWith(first[..^1]) ? Shape.Prefix
            : Shape.Between;
        from.Set(first);
        end.Set(shape == Shape.Between ? after : []);
    }

    private enum Shape : byte
    {
        None,
        Key,
        Prefix,
        From,
        Between,
        All,
    }

    public override readonly string ToString() => shape switch
    {
        Shape.Key => $"key '{from}'",
        Shape.Prefix => $"prefix '{from}'",
        Shape.From => $"the keys from '{from}'",
        Shape.Between => $"the keys from '{from}' to '{end}'",
        Shape.All => "all keys",
        _ => "",
    };

    private struct Bound
    {
        private Bytes bytes;
        private int length;

        public void Set(ReadOnlySpan<byte> key)
        {
            length = key.Length;
            key[..Math.Min(length, BytesMax)].CopyTo(bytes);
        }

        public override readonly string ToString() =>
            PrintableText.Of(bytes[..Math.Min(length, BytesMax)]) + (length > BytesMax ? "…" : "");
    }

    [InlineArray(BytesMax)]
    private struct Bytes
    {
        private byte first;
    }
}
