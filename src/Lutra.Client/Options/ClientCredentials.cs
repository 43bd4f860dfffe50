namespace Lutra.Client;

/// <summary>The user name and password of a client, or its token file. Ignored by servers without authentication.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Password">The user's password.</param>
public sealed record ClientCredentials(string User, string Password)
{
    internal TokenFile? TokenFile { get; private init; }

    /// <summary>
    /// Authenticates with the token in a file, such as that of a Kubernetes service account. The file is read at the first call, and
    /// again when it is renewed. <see cref="User"/> and <see cref="Password"/> are empty.
    /// </summary>
    public static ClientCredentials FromTokenFile(string path) => new("", "") { TokenFile = new(Path.GetFullPath(path)) };

    /// <summary>Parses <c>name:password</c>. The password is null if there is no colon.</summary>
    public static (string User, string? Password) Parse(string text) =>
        text.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? (text[..colon], text[(colon + 1)..]) : (text, null);

    /// <summary>Omits the password.</summary>
    public override string ToString() => TokenFile?.Path ?? User;
}
