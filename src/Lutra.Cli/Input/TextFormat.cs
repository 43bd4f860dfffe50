using System.Text;

namespace Lutra.Cli.Input;

/// <summary>UTF-8 that never replaces invalid characters, which would silently merge different keys.</summary>
internal static class TextFormat
{
    public static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Encodes a key or value. Throws <see cref="LutraException"/> for half a surrogate pair.</summary>
    public static byte[] ToBytes(string text)
    {
        try
        {
            return Utf8.GetBytes(text);
        }
        catch (EncoderFallbackException)
        {
            throw new LutraException(LutraError.InvalidArgument,
                "The text contains an unpaired surrogate, which cannot be encoded as UTF-8.");
        }
    }
}
