namespace Lutra.Keyspace.Auth;

public enum CallerKind : byte
{
    /// <summary>A client that has not authenticated.</summary>
    Nobody = 0,

    /// <summary>The node itself, or the program that embeds it; may do everything.</summary>
    Inside = 1,

    /// <summary>A user that authenticated with a token, a password or a certificate.</summary>
    User = 2,
}

/// <summary>The sender of a request. The log stores it with the command, so that every node checks permissions alike.</summary>
/// <param name="Name">Null unless the caller is a user.</param>
/// <param name="AuthRevision">The auth revision at which the user authenticated. Commands with an older revision than the current one are
/// refused. The node itself may put a stamp of the password here, which only a change of that password outdates.</param>
public readonly record struct Caller(CallerKind Kind, string? Name, ulong AuthRevision)
{
    public static readonly Caller Nobody;

    public static readonly Caller Inside = new(CallerKind.Inside, null, 0);

    public static Caller User(string name, ulong authRevision) => new(CallerKind.User, name, authRevision);
}
