using System.Text.Json;

namespace Lutra.Client.Rest;

/// <summary>
/// A page of keys that was read only in part. A long response over REST announces no size, so the client learns that it is too large only
/// by receiving it. The keys that have arrived by then serve as a shorter page.
/// </summary>
internal static class CutPage
{
    /// <summary>Four times what <c>RangePager</c> aims at, which leaves room for JSON.</summary>
    public const int Bytes = 8 * 1024 * 1024;

    // The page is an object, whose last array has the keys.
    private const int KeyDepth = 2;

    /// <summary>Makes a valid page of the whole keys at the start of a response.</summary>
    /// <exception cref="LutraException">Not even the first key is whole.</exception>
    public static byte[] Close(ReadOnlySpan<byte> start)
    {
        var end = 0;
        for (var json = new Utf8JsonReader(start, isFinalBlock: false, default); json.Read();)
        {
            if (json is { TokenType: JsonTokenType.EndObject, CurrentDepth: KeyDepth })
                end = (int)json.BytesConsumed;
        }

        return end > 0
            ? [.. start[..end], .. "]}"u8]
            : throw new LutraException(LutraError.TooLarge, $"The first key of the page has more than {Bytes >> 20} MiB.");
    }
}
