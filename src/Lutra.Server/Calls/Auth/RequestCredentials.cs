using System.Text;
using Lutra.Server.Transport.Tls;

namespace Lutra.Server.Calls.Auth;

/// <summary>The credentials of one request; null for those it does not have.</summary>
internal readonly record struct RequestCredentials(string? Token, string? Name, string? Password, CallerCertificate? Certificate)
{
    private const int BasicLengthMax = 8 * 1024;
    private const string BearerScheme = "Bearer ", BasicScheme = "Basic ";

    /// <summary>Parses an Authorization header. Throws <see cref="LutraException"/> (login failed) if it is malformed.</summary>
    public static RequestCredentials OfHeader(string? header, CallerCertificate? certificate)
    {
        if (string.IsNullOrEmpty(header))
            return new RequestCredentials(null, null, null, certificate);
        if (!header.StartsWith(BasicScheme, StringComparison.OrdinalIgnoreCase))
            return new RequestCredentials(WithoutBearer(header), null, null, certificate);
        if (header.Length > BasicLengthMax)
            throw new LutraException(LutraError.LoginFailed, $"The Authorization header is longer than {BasicLengthMax} characters.");
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[BasicScheme.Length..].Trim(), bytes, out var length))
            throw new LutraException(LutraError.LoginFailed, "The Authorization header must have base64 after Basic.");
        var text = Encoding.UTF8.GetString(bytes, 0, length);
        return text.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon
            ? new RequestCredentials(null, text[..colon], text[(colon + 1)..], certificate)
            : throw new LutraException(LutraError.LoginFailed, "The Authorization header must have name:password in base64 after Basic.");
    }

    /// <summary>Strips an optional scheme in front of a token.</summary>
    public static string WithoutBearer(string token) => token.StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase) ? token[BearerScheme.Length..] : token;
}
