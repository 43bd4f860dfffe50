namespace Lutra.Node.Model;

internal enum CredentialKind : byte
{
    None,
    Password,

    /// <summary>A simple or signed token that a login returned.</summary>
    Token,

    /// <summary>A certificate whose common name is a user.</summary>
    Certificate,

    /// <summary>A token of a trusted issuer.</summary>
    WorkloadToken,

    /// <summary>A certificate with a SPIFFE ID.</summary>
    Spiffe,
}

/// <summary>How a caller proved its identity.</summary>
/// <param name="Expires">Null unless it is a workload's token.</param>
internal readonly record struct Credential(CredentialKind Kind, DateTimeOffset? Expires = null);
