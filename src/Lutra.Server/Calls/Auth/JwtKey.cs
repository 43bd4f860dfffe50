using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Lutra.Server.Auth;
using Lutra.Tls;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Signs tokens and verifies them. The node's own settings choose the algorithm, never the token's header, so that neither an unsigned
/// token nor one signed with the public key as a shared secret is accepted. Thread-safe.
/// </summary>
internal sealed class JwtKey : IDisposable
{
    private const int TokenLengthMax = 8 * 1024;

    // The library refuses short secrets, which etcd takes. HMAC pads a secret with zeros to at least this size, so we may do so first.
    private const int SecretBytesMin = 64;

    private static readonly JsonWebTokenHandler Handler = new() { SetDefaultTimesOnTokenCreation = false };

    private readonly SigningCredentials credentials;
    private readonly SignatureProvider verifier;

    // Null for a shared secret.
    private readonly AsymmetricAlgorithm? pair;

    // OpenSSL's RSA and ECDSA objects may sign only on one thread at a time.
    private readonly Lock signing = new();

    /// <summary>Throws <see cref="FormatException"/> for an unknown method or keys that do not fit it.</summary>
    public JwtKey(JwtOptions options)
    {
        Method = Checked(options.SignMethod);
        CanSign = options.PrivateKey is not null;
        try
        {
            pair = Method[0] == 'H' ? null : PairOf(options);
            SecurityKey key = pair switch
            {
                RSA rsa => new RsaSecurityKey(rsa),
                ECDsa curve => new ECDsaSecurityKey(curve),
                _ => new SymmetricSecurityKey(SecretOf(options)),
            };

            // The library's shared cache would keep the key after it is disposed.
            key.CryptoProviderFactory = new CryptoProviderFactory { CacheSignatureProviders = false };
            credentials = new SigningCredentials(key, Method);
            verifier = key.CryptoProviderFactory.CreateForVerifying(key, Method);

            // Signing once finds a public key in place of the private one at startup, not at the first login.
            if (CanSign)
                Sign("""{"exp":0}""");
        }
        catch (Exception broken) when (
            broken is CryptographicException or ArgumentException or NotSupportedException or InvalidOperationException)
        {
            throw new FormatException($"the keys for {Method} cannot be used: {broken.Message}", broken);
        }
    }

    public string Method { get; }

    public bool CanSign { get; }

    /// <param name="claims">A JSON object.</param>
    public string Sign(string claims)
    {
        lock (signing)
            return Handler.CreateToken(claims, credentials);
    }

    /// <returns>Null unless the token is well-formed, and signed with this key and method.</returns>
    public JsonWebToken? Verify(string text)
    {
        if (text.Length > TokenLengthMax || text.Split('.') is not [var head, var claims, var signature])
            return null;
        try
        {
            if (!verifier.Verify(Encoding.UTF8.GetBytes($"{head}.{claims}"), Base64Url.DecodeFromChars(signature)))
                return null;
            var token = new JsonWebToken(text);
            return token.Alg == Method && !token.TryGetHeaderValue<object>("crit", out _) ? token : null;
        }
        catch (Exception broken) when (broken is ArgumentException or FormatException or JsonException or CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Equal for keys that verify the same tokens. It reveals no more of a shared secret than a token does.</summary>
    public string Fingerprint() => Convert.ToHexStringLower(
        pair is null ? verifier.Sign([.. "key"u8]) : SHA256.HashData(pair.ExportSubjectPublicKeyInfo()), 0, 4);

    public void Dispose()
    {
        verifier.Dispose();
        pair?.Dispose();
    }

    private static string Checked(string method) => method switch
    {
        "EdDSA" => throw new FormatException(
            ".NET does not support the sign-method EdDSA; use ES256, RS256, PS256 or HS256 (or 384, 512)"),
        ['R' or 'P' or 'E' or 'H', 'S', .. "256" or "384" or "512"] => method,
        _ => throw new FormatException($"the sign-method \"{method}\" is unknown; use RS, PS, ES or HS, followed by 256, 384 or 512"),
    };

    private static byte[] SecretOf(JwtOptions options) => options.PrivateKey is { Length: > 0 } secret
        ? [.. secret.Span, .. new byte[Math.Max(0, SecretBytesMin - secret.Length)]]
        : throw new FormatException($"{options.SignMethod} needs a priv-key with the shared secret");

    private static AsymmetricAlgorithm PairOf(JwtOptions options)
    {
        var method = options.SignMethod;
        var pair = options.PrivateKey is { } own ? Import(method, PemText.Decode(own.ToArray(), PemText.PrivateKey)) : PublicKeyOf(options);
        if (options is { PrivateKey: not null, PublicKey: not null })
        {
            using var shown = PublicKeyOf(options);
            if (!pair.ExportSubjectPublicKeyInfo().SequenceEqual(shown.ExportSubjectPublicKeyInfo()))
                throw new FormatException("the pub-key does not match the priv-key, so other nodes would refuse this node's tokens");
        }

        var curveBits = method[2..] switch { "256" => 256, "384" => 384, _ => 521 };
        if (pair is ECDsa && pair.KeySize != curveBits)
            throw new FormatException($"{method} needs a key of {curveBits} bits, but this one has {pair.KeySize}");
        return pair;
    }

    private static AsymmetricAlgorithm PublicKeyOf(JwtOptions options)
    {
        var given = options.PublicKey ?? throw new FormatException($"{options.SignMethod} needs a pub-key or a priv-key");
        var pem = PemText.Decode(given.ToArray(), PemText.PublicKey);
        if (!pem.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
            return Import(options.SignMethod, pem);
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return options.SignMethod[0] == 'E'
            ? certificate.GetECDsaPublicKey() ?? throw new FormatException("the certificate has no elliptic curve key")
            : certificate.GetRSAPublicKey() ?? throw new FormatException("the certificate has no RSA key");
    }

    private static AsymmetricAlgorithm Import(string method, string pem)
    {
        AsymmetricAlgorithm key = method[0] == 'E' ? ECDsa.Create() : RSA.Create();
        key.ImportFromPem(pem);
        return key;
    }
}
