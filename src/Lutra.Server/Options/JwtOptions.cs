namespace Lutra.Server.Auth;

/// <summary>Signed tokens (RFC 7519), as configured by etcd's <c>--auth-token=jwt,…</c>.</summary>
/// <param name="SignMethod">RS, PS, ES or HS, followed by 256, 384 or 512. Tokens signed otherwise are refused.</param>
/// <param name="PublicKey">A public key or certificate in PEM form. Null: part of <paramref name="PrivateKey"/>.</param>
/// <param name="PrivateKey">PEM, or the bytes of the shared secret for HS. Null: this node verifies tokens but issues none.</param>
public sealed record JwtOptions(string SignMethod, ReadOnlyMemory<byte>? PublicKey, ReadOnlyMemory<byte>? PrivateKey, TimeSpan Ttl);
