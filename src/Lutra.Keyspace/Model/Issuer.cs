using System.Collections.Immutable;

namespace Lutra.Keyspace.Model;

/// <summary>A source of external identities, and the roles that they have.</summary>
/// <param name="Name">What precedes the colon in the names of its identities.</param>
internal sealed record Issuer(string Name, IssuerSettings Settings, ImmutableArray<Binding> Bindings)
{
    /// <summary>Takes the place of the issuers that a recovery has lost. It has every trust domain that no other issuer has.</summary>
    public static readonly Issuer Lost = new("lost", new($"{IssuerSettings.SpiffeScheme}lost.invalid"), []);

    public bool HasTrustDomain => Settings.IsSpiffe && Settings.Url != Lost.Settings.Url;
}

/// <summary>How the receiving node verifies an identity. Files are paths on each node. Applying the log uses none of this.</summary>
/// <param name="Url">The claim <c>iss</c> of its tokens, or <c>spiffe://TRUST-DOMAIN</c>.</param>
/// <param name="KeysUrl">Without it and <paramref name="KeysFile"/>, the key set is discovered from <paramref name="Url"/>.</param>
/// <param name="CaFile">For fetching the key set, like <paramref name="TokenFile"/>.</param>
/// <param name="GroupsClaim">The name of a claim, or a JSON pointer if it begins with a slash. Null: <c>groups</c>.</param>
/// <param name="SubjectClaim">A name or a pointer too. Null: <c>sub</c>.</param>
internal sealed record IssuerSettings(
    string Url, string? Audience = null, string? KeysUrl = null, string? KeysFile = null, string? CaFile = null, string? TokenFile = null,
    string? GroupsClaim = null, string? SubjectClaim = null)
{
    public const string SpiffeScheme = "spiffe://";

    public bool IsSpiffe => Url.StartsWith(SpiffeScheme, StringComparison.Ordinal);

    /// <summary>The fields in the order in which they are stored.</summary>
    public string?[] Fields() => [Url, Audience, KeysUrl, KeysFile, CaFile, TokenFile, GroupsClaim, SubjectClaim];
}

/// <summary>The numbers are stored in the tables.</summary>
internal enum BindingKind : byte
{
    Subject = 0,
    SubjectPrefix = 1,
    Group = 2,
}

/// <summary>Gives roles to those identities of an issuer that match it.</summary>
internal sealed record Binding(BindingKind Kind, string Value, ImmutableArray<string> Roles)
{
    public bool Matches(ExternalIdentity identity) => Kind switch
    {
        BindingKind.Subject => identity.Subject == Value,
        BindingKind.SubjectPrefix => identity.Subject.StartsWith(Value, StringComparison.Ordinal),
        _ => identity.Groups.BinarySearch(Value, StringComparer.Ordinal) >= 0,
    };
}

/// <summary>What an issuer has confirmed about a caller.</summary>
/// <param name="Groups">In ordinal order.</param>
internal sealed record ExternalIdentity(string Issuer, string Subject, ImmutableArray<string> Groups)
{
    public bool Equals(ExternalIdentity? other) =>
        other is not null && Issuer == other.Issuer && Subject == other.Subject && Groups.SequenceEqual(other.Groups);

    public override int GetHashCode() => HashCode.Combine(Issuer, Subject);
}
