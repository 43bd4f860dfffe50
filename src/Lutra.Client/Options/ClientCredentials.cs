using Lutra.Client.Tokens;

namespace Lutra.Client;

/// <summary>The user name and password of a client, or the source of its tokens. Ignored by servers without authentication.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Password">The user's password.</param>
public sealed record ClientCredentials(string User, string Password)
{
    internal TokenSource? Tokens { get; private init; }

    /// <summary>
    /// Authenticates with the token in a file, such as that of a Kubernetes service account. The file is read at the first call, and
    /// again when it is renewed. <see cref="User"/> and <see cref="Password"/> are empty.
    /// </summary>
    public static ClientCredentials FromTokenFile(string path) => From(new TokenFile(Path.GetFullPath(path)));

    /// <summary>
    /// Authenticates with the tokens that a callback obtains from an issuer. Calls start it when half of a token's lifetime has passed,
    /// and wait for it only if there is no token yet, or the token has expired or was refused.
    /// </summary>
    /// <param name="getToken">Returns a token. It never runs twice at once, and must end when it is cancelled, after a minute.</param>
    public static ClientCredentials FromTokenCallback(Func<CancellationToken, Task<string>> getToken)
    {
        ArgumentNullException.ThrowIfNull(getToken);
        return From(new TokenCallback("token callback", getToken, TimeProvider.System));
    }

    internal static ClientCredentials From(TokenSource tokens) => new("", "") { Tokens = tokens };

    /// <summary>Parses <c>name:password</c>. The password is null if there is no colon.</summary>
    public static (string User, string? Password) Parse(string text) =>
        text.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? (text[..colon], text[(colon + 1)..]) : (text, null);

    /// <summary>Omits the password.</summary>
    public override string ToString() => Tokens?.Name ?? User;
}
