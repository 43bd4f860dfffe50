using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Server.Auth;
using Lutra.Tls;

namespace Lutra.Server.Calls.Auth;

/// <summary>Signs tokens and verifies signatures. Thread-safe.</summary>
internal sealed class JwtKey : IDisposable
{
    private readonly HashAlgorithmName hash;
    private readonly RSA? rsa;
    private readonly RSASignaturePadding padding = RSASignaturePadding.Pkcs1;
    private readonly ECDsa? curve;
    private readonly byte[]? shared;

    // OpenSSL's RSA and ECDSA objects may sign only on one thread at a time.
    private readonly Lock signing = new();

    /// <summary>Throws <see cref="FormatException"/> for an unknown method or keys that do not fit it.</summary>
    public JwtKey(JwtOptions options)
    {
        Method = options.SignMethod;
        hash = Method.Length == 5 && Method != "EdDSA" ? HashOf(Method[2..]) : throw Unknown(Method);
        CanSign = options.PrivateKey is not null;
        try
        {
            switch (Method[..2])
            {
                case "RS" or "PS":
                    rsa = RsaOf(options);
                    padding = Method[0] == 'P' ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;
                    break;
                case "ES":
                    curve = CurveOf(options);
                    if (curve.KeySize != CurveBitsOf(Method))
                        throw new FormatException($"{Method} needs a key of {CurveBitsOf(Method)} bits, but this one has {curve.KeySize}");
                    break;
                case "HS":
                    shared = options.PrivateKey is { Length: > 0 } bytes ? bytes.ToArray() : throw new FormatException($"{Method} needs a priv-key with the shared secret");
                    break;
                default:
                    throw Unknown(Method);
            }

            // Signing once finds a public key in place of the private one at startup, not at the first login.
            if (CanSign)
                Sign([]);
        }
        catch (Exception broken) when (broken is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            throw new FormatException($"the keys for {Method} cannot be used: {broken.Message}", broken);
        }
    }

    public string Method { get; }

    public bool CanSign { get; }

    public byte[] Sign(ReadOnlySpan<byte> bytes)
    {
        if (shared is not null)
            return Mac(bytes);
        lock (signing)
            return rsa is not null ? rsa.SignData(bytes.ToArray(), hash, padding) : curve!.SignData(bytes, hash);
    }

    public bool Verify(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> signature)
    {
        if (shared is not null)
            return CryptographicOperations.FixedTimeEquals(Mac(bytes), signature);
        try
        {
            return rsa is not null ? rsa.VerifyData(bytes, signature, hash, padding) : curve!.VerifyData(bytes, signature, hash);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Equal for keys that verify the same tokens. It reveals no more of a shared secret than a token does.</summary>
    public string Fingerprint() => Convert.ToHexStringLower(
        shared is null ? SHA256.HashData(rsa?.ExportSubjectPublicKeyInfo() ?? curve!.ExportSubjectPublicKeyInfo()) : Mac("key"u8), 0, 4);

    public void Dispose()
    {
        rsa?.Dispose();
        curve?.Dispose();
    }

    private byte[] Mac(ReadOnlySpan<byte> bytes) => Method switch
    {
        "HS256" => HMACSHA256.HashData(shared!, bytes),
        "HS384" => HMACSHA384.HashData(shared!, bytes),
        _ => HMACSHA512.HashData(shared!, bytes),
    };

    private static RSA RsaOf(JwtOptions options)
    {
        if (options.PrivateKey is not { } own)
            return PublicRsaOf(options);
        var key = RSA.Create();
        key.ImportFromPem(PrivateText(own));
        RequirePair(options, key, PublicRsaOf);
        return key;
    }

    private static RSA PublicRsaOf(JwtOptions options)
    {
        if (CertificateOf(options) is { } certificate)
            return certificate.GetRSAPublicKey() ?? throw new FormatException("the certificate has no RSA key");
        var key = RSA.Create();
        key.ImportFromPem(PublicText(options));
        return key;
    }

    private static ECDsa CurveOf(JwtOptions options)
    {
        if (options.PrivateKey is not { } own)
            return PublicCurveOf(options);
        var key = ECDsa.Create();
        key.ImportFromPem(PrivateText(own));
        RequirePair(options, key, PublicCurveOf);
        return key;
    }

    private static ECDsa PublicCurveOf(JwtOptions options)
    {
        if (CertificateOf(options) is { } certificate)
            return certificate.GetECDsaPublicKey() ?? throw new FormatException("the certificate has no elliptic curve key");
        var key = ECDsa.Create();
        key.ImportFromPem(PublicText(options));
        return key;
    }

    private static void RequirePair(JwtOptions options, AsymmetricAlgorithm own, Func<JwtOptions, AsymmetricAlgorithm> readPublic)
    {
        if (options.PublicKey is null)
            return;
        using var shown = readPublic(options);
        if (!own.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(shown.ExportSubjectPublicKeyInfo()))
            throw new FormatException("the pub-key does not match the priv-key, so other nodes would refuse this node's tokens");
    }

    private static X509Certificate2? CertificateOf(JwtOptions options) =>
        PublicText(options) is var text && text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal) ? X509Certificate2.CreateFromPem(text) : null;

    private static string PublicText(JwtOptions options) =>
        options.PublicKey is { } given
            ? PemText.Decode(given.ToArray(), PemText.PublicKey)
            : throw new FormatException($"{options.SignMethod} needs a pub-key or a priv-key");

    private static string PrivateText(ReadOnlyMemory<byte> key) => PemText.Decode(key.ToArray(), PemText.PrivateKey);

    private static HashAlgorithmName HashOf(string bits) => bits switch
    {
        "256" => HashAlgorithmName.SHA256,
        "384" => HashAlgorithmName.SHA384,
        "512" => HashAlgorithmName.SHA512,
        _ => throw new FormatException("the sign-method of tokens must end in 256, 384 or 512, such as RS256"),
    };

    private static int CurveBitsOf(string method) => method[2..] switch { "256" => 256, "384" => 384, _ => 521 };

    private static FormatException Unknown(string method) => new(
        method == "EdDSA"
            ? ".NET does not support the sign-method EdDSA; use ES256, RS256, PS256 or HS256 (or 384, 512)"
            : $"the sign-method \"{method}\" is unknown; use RS, PS, ES or HS, followed by 256, 384 or 512");
}
