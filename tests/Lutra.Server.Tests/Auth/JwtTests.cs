using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Lutra.Server.Auth;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Auth;

public sealed class JwtTests
{
    private static readonly string RsaPrivate = Rsa(key => key.ExportPkcs8PrivateKeyPem());

    public static TheoryData<string> Methods => ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384", "HS512"];

    [Theory]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-8", "The end of another file.\n\uFEFF")]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("der", "")]
    public void Keys_may_have_byte_order_marks_or_be_DER(string encoding, string start)
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = new JwtKey(new JwtOptions("ES256", Saved(pair.ExportSubjectPublicKeyInfoPem()), Saved(pair.ExportPkcs8PrivateKeyPem()), TimeSpan.FromMinutes(5)));
        var parts = key.Sign("""{"exp":1}""").Split('.');
        var signed = Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}");
        Assert.True(pair.VerifyData(signed, Base64Url.DecodeFromChars(parts[2]), HashAlgorithmName.SHA256));

        byte[] Saved(string pem) =>
            encoding == "der" ? Convert.FromBase64String(pem[PemEncoding.Find(pem).Base64Data]) : Encoding.GetEncoding(encoding).GetBytes(start + pem);
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public void A_token_holds_user_and_revision_until_it_expires(string method)
    {
        var time = new ManualTime();
        var (own, shown) = Keys(method);
        using var jwt = new Jwt(new JwtOptions(method, null, own, TimeSpan.FromMinutes(5)), time);
        var token = jwt.Sign("ädmin", 300);
        Assert.Equal(("ädmin", 300ul), UserOf(jwt.Read(token)));
        using var reader = new Jwt(new JwtOptions(method, shown, shown is null ? own : (ReadOnlyMemory<byte>?)null, TimeSpan.FromMinutes(5)), time);
        Assert.Equal(("ädmin", 300ul), UserOf(reader.Read(token)));
        Assert.Equal(shown is null, reader.CanSign);
        time.Pass(TimeSpan.FromMinutes(6));
        Assert.Null(jwt.Read(token));
    }

    [Fact]
    public void The_signature_of_a_token_is_verified_only_at_its_first_use()
    {
        using var jwt = new Jwt(new JwtOptions("RS256", null, Bytes(RsaPrivate), TimeSpan.FromMinutes(5)), new ManualTime());
        var token = jwt.Sign("root", 9);
        var claims = jwt.Read(token);
        Assert.NotNull(claims);
        Assert.Same(claims, jwt.Read(token));
    }

    [Fact]
    public void The_signature_of_rfc_7515_is_verified()
    {
        // RFC 7515, appendix A.1: the key and the signature of HS256. Its claims are of another kind, so they name no user.
        var key = Base64Url.DecodeFromChars("AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcgUuTwjAzZr1Z9CAow");
        using var used = new JwtKey(new JwtOptions("HS256", null, key, TimeSpan.FromMinutes(5)));
        var signed = "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
        Assert.NotNull(used.Verify($"{signed}.dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"));
        Assert.Null(used.Verify($"{signed}.dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjAk"));
    }

    [Theory]
    [InlineData("HS256", 6)]
    [InlineData("HS512", 6)]
    [InlineData("HS256", 65)]
    [InlineData("HS384", 65)]
    public void A_shared_secret_of_any_length_gives_the_standard_signature(string method, int bytes)
    {
        var secret = Encoding.ASCII.GetBytes(new string('s', bytes));
        var hash = new HashAlgorithmName($"SHA{method[2..]}");
        using var key = new JwtKey(new JwtOptions(method, null, secret, TimeSpan.FromMinutes(5)));
        var parts = key.Sign("""{"exp":1}""").Split('.');
        var signed = Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}");
        Assert.Equal(Base64Url.EncodeToString(CryptographicOperations.HmacData(hash, secret, signed)), parts[2]);
        Assert.Equal(Convert.ToHexStringLower(CryptographicOperations.HmacData(hash, secret, "key"u8), 0, 4), key.Fingerprint());
    }

    [Theory]
    [InlineData("1000.0")]
    [InlineData("1e3")]
    [InlineData("\"1000\"")]
    public void An_expiry_in_another_notation_still_ends_the_token(string expiry)
    {
        using var jwt = new Jwt(new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5)), new ManualTime());
        Assert.Null(jwt.Read(Signed($$"""{"username":"u","revision":1,"exp":{{expiry}}}""")));
    }

    [Fact]
    public void The_algorithm_in_a_token_is_not_trusted()
    {
        var time = new ManualTime();
        using var jwt = new Jwt(new JwtOptions("RS256", null, Bytes(RsaPrivate), TimeSpan.FromMinutes(5)), time);
        var claims = Part($$"""{"username":"root","revision":9,"exp":{{time.GetUtcNow().ToUnixTimeSeconds() + 60}}}""");

        // Unsigned; signed with the public key as if it were a shared secret; the right key with another algorithm.
        Assert.Null(jwt.Read($"{Part("""{"alg":"none"}""")}.{claims}."));
        var shared = Bytes(Rsa(key => key.ExportSubjectPublicKeyInfoPem())).ToArray();
        var forged = $"{Part("""{"alg":"HS256"}""")}.{claims}";
        Assert.Null(jwt.Read($"{forged}.{Base64Url.EncodeToString(HMACSHA256.HashData(shared, Encoding.ASCII.GetBytes(forged)))}"));
        using var other = new Jwt(new JwtOptions("RS512", null, Bytes(RsaPrivate), TimeSpan.FromMinutes(5)), time);
        Assert.Null(jwt.Read(other.Sign("root", 9)));
        Assert.NotNull(jwt.Read(jwt.Sign("root", 9)));
    }

    [Theory]
    [InlineData("""{"username":"u","revision":1,"nbf":99999999999}""")]
    [InlineData("""{"username":"u","revision":1,"nbf":"soon"}""")]
    [InlineData("""{"username":"u","exp":99999999999}""")]
    [InlineData("""{"username":"","revision":1,"exp":99999999999}""")]
    [InlineData("""{"username":7,"revision":1,"exp":99999999999}""")]
    [InlineData("""{"username":"u","revision":-1,"exp":99999999999}""")]
    [InlineData("""{"username":"u","revision":1,"exp":"soon"}""")]
    [InlineData("""{"username":"\ud800","revision":1,"exp":99999999999}""")]
    [InlineData("""[]""")]
    [InlineData("""{""")]
    public void Claims_without_a_user_are_refused(string claims)
    {
        var options = new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5));
        using var jwt = new Jwt(options, new ManualTime());
        Assert.Null(jwt.Read(Signed(claims)));
    }

    [Fact]
    public void A_token_without_times_never_ends()
    {
        var options = new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5));
        using var jwt = new Jwt(options, new ManualTime());
        Assert.Equal(("u", 1UL), UserOf(jwt.Read(Signed("""{"username":"u","revision":1,"nbf":1}"""))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    [InlineData("a.b")]
    [InlineData("a.b.c.d")]
    [InlineData("é.é.é")]
    [InlineData("====.====.====")]
    public void Malformed_tokens_are_refused(string token)
    {
        using var jwt = new Jwt(new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5)), new ManualTime());
        Assert.Null(jwt.Read(token));
        Assert.Null(jwt.Read(token + new string('a', 10_000)));
    }

    [Fact]
    public void Changing_any_bit_invalidates_a_token()
    {
        using var jwt = new Jwt(new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5)), new ManualTime());
        var token = jwt.Sign("root", 1);
        for (var at = 0; at < token.Length; at++)
            Assert.Null(jwt.Read(token[..at] + (token[at] == 'A' ? 'B' : 'A') + token[(at + 1)..]));
    }

    [Fact]
    public void A_cached_token_still_expires_and_vouches_for_no_other()
    {
        var time = new ManualTime();
        using var jwt = new Jwt(new JwtOptions("HS256", null, new byte[32], TimeSpan.FromMinutes(5)), time);
        using var other = new Jwt(new JwtOptions("HS256", null, Enumerable.Repeat((byte)1, 32).ToArray(), TimeSpan.FromMinutes(5)), time);

        // More tokens than the cache holds, each read when it is new, when it is cached, and when others may have replaced it.
        string[] tokens = [.. Enumerable.Range(0, 3000).Select(at => jwt.Sign($"user{at}", (ulong)at))];
        for (var round = 0; round < 2; round++)
        {
            for (var at = 0; at < tokens.Length; at++)
            {
                Assert.Equal(($"user{at}", (ulong)at), UserOf(jwt.Read(tokens[at])));
                Assert.Equal(($"user{at}", (ulong)at), UserOf(jwt.Read(tokens[at])));
            }
        }

        var known = tokens[^1];
        for (var at = 0; at < known.Length; at++)
            Assert.Null(jwt.Read(known[..at] + (known[at] == 'A' ? 'B' : 'A') + known[(at + 1)..]));
        Assert.Null(other.Read(known));
        time.Pass(TimeSpan.FromMinutes(6));
        Assert.Null(jwt.Read(known));
    }

    [Theory]
    [InlineData("simple,ttl=5m", "no options")]
    [InlineData("jwt", "sign-method")]
    [InlineData("jwt,sign-method=EdDSA,priv-key=k", ".NET does not support")]
    [InlineData("jwt,sign-method=XX256,priv-key=k", "is unknown")]
    [InlineData("jwt,sign-method=RS128,priv-key=k", "256, 384 or 512")]
    [InlineData("jwt,sign-method=HS256", "needs a priv-key")]
    [InlineData("jwt,sign-method=RS256", "needs a pub-key")]
    [InlineData("jwt,sign-method=RS256,priv-key=k", "cannot be used")]
    [InlineData("jwt,sign-method=HS256,priv-key=k,ttl=5", "5m or 1h30m")]
    [InlineData("jwt,sign-method=HS256,priv-key=k,colour=red", "not a token option")]
    [InlineData("oauth", "not a token type")]
    public void An_invalid_token_option_is_explained(string option, string words) =>
        Assert.Contains(words, Assert.Throws<FormatException>(() => JwtFlag.Parse(option, _ => "k"u8.ToArray())).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("RS256")]
    [InlineData("ES256")]
    public void A_public_key_must_match_the_private_key_and_cannot_sign(string method)
    {
        var (own, shown) = Keys(method);
        using var other = method[0] == 'E' ? (AsymmetricAlgorithm)ECDsa.Create(ECCurve.NamedCurves.nistP256) : RSA.Create(2048);
        new JwtKey(new JwtOptions(method, shown, own, TimeSpan.FromMinutes(5))).Dispose();
        AssertRefused(Bytes(other.ExportSubjectPublicKeyInfoPem()), own, "does not match the priv-key");
        AssertRefused(null, shown, "cannot be used");

        void AssertRefused(ReadOnlyMemory<byte>? publicKey, ReadOnlyMemory<byte>? privateKey, string words) => Assert.Contains(
            words, Assert.Throws<FormatException>(() => new JwtKey(new JwtOptions(method, publicKey, privateKey, TimeSpan.FromMinutes(5)))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Token_options_use_etcds_syntax()
    {
        Assert.Null(JwtFlag.Parse("simple", _ => []));
        Assert.Equal(TimeSpan.FromMinutes(90), JwtFlag.Parse("jwt,sign-method=HS256,priv-key=file,ttl=1h30m", _ => new byte[32])!.Ttl);
        Assert.Equal(TimeSpan.FromMinutes(5), JwtFlag.Parse("jwt,sign-method=RS256,priv-key=file", _ => Bytes(RsaPrivate).ToArray())!.Ttl);
    }

    private static (ReadOnlyMemory<byte> Own, ReadOnlyMemory<byte>? Shown) Keys(string method)
    {
        if (method[0] == 'H')
            return (Encoding.ASCII.GetBytes("a shared key of some length, which nobody else knows"), null);
        if (method[0] != 'E')
            return (Bytes(RsaPrivate), Bytes(Rsa(key => key.ExportSubjectPublicKeyInfoPem())));
        using var curve = ECDsa.Create(method switch { "ES256" => ECCurve.NamedCurves.nistP256, "ES384" => ECCurve.NamedCurves.nistP384, _ => ECCurve.NamedCurves.nistP521 });
        return (Bytes(curve.ExportPkcs8PrivateKeyPem()), Bytes(curve.ExportSubjectPublicKeyInfoPem()));
    }

    private static (string, ulong)? UserOf(TokenClaims? claims) => claims is null ? null : (claims.User, claims.AuthRevision);

    private static string Rsa(Func<RSA, string> export)
    {
        using var key = RSA.Create(2048);
        if (RsaPrivate is not null)
            key.ImportFromPem(RsaPrivate);
        return export(key);
    }

    private static string Signed(string claims)
    {
        var signed = $"{Part("""{"alg":"HS256"}""")}.{Part(claims)}";
        return $"{signed}.{Base64Url.EncodeToString(HMACSHA256.HashData(new byte[32], Encoding.ASCII.GetBytes(signed)))}";
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Part(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}
