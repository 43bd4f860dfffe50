namespace Lutra.Keyspace.Model;

internal enum CallerKind : byte
{
    /// <summary>A client that has not authenticated.</summary>
    Nobody = 0,

    /// <summary>The node itself, or the program that embeds it; may do everything.</summary>
    Inside = 1,

    /// <summary>A user that authenticated with a token, a password or a certificate.</summary>
    User = 2,

    /// <summary>An identity of an issuer, named <c>ISSUER:SUBJECT</c>. Its roles come from bindings.</summary>
    External = 3,
}

/// <summary>The sender of a request. The log stores it with the command, so that every node checks permissions alike.</summary>
/// <param name="Name">Null unless the caller is a user or an external identity.</param>
/// <param name="AuthRevision">The auth revision at which the user authenticated. Commands with an older revision than the current one are
/// refused. The node itself may put a stamp of the password here, which only a change of that password outdates.</param>
internal readonly record struct Caller(CallerKind Kind, string? Name, ulong AuthRevision)
{
    public static readonly Caller Nobody;

    public static readonly Caller Inside = new(CallerKind.Inside, null, 0);

    internal ExternalIdentity? Identity { get; init; }

    public static Caller User(string name, ulong authRevision) => new(CallerKind.User, name, authRevision);

    /// <summary>Null if the subject makes no valid name. The caller stays valid when users, roles or bindings change.</summary>
    internal static Caller? External(string issuer, string subject, IEnumerable<string> groups) =>
        subject.Length > 0 && $"{issuer}:{subject}" is var name && AccountRules.IsName(name)
            ? new Caller(CallerKind.External, name, 0) { Identity = new(issuer, subject, [.. groups.Order(StringComparer.Ordinal)]) }
            : null;
}
