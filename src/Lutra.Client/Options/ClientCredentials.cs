namespace Lutra.Client;

/// <summary>The user name and password of a client. Ignored by servers without authentication.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Password">The user's password.</param>
public sealed record ClientCredentials(string User, string Password)
{
    /// <summary>Parses <c>name:password</c>. The password is null if there is no colon.</summary>
    public static (string User, string? Password) Parse(string text) =>
        text.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? (text[..colon], text[(colon + 1)..]) : (text, null);

    /// <summary>Omits the password.</summary>
    public override string ToString() => User;
}
