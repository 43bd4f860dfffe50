using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Cli.Tests.Secrets;

public sealed class SecretValueTests(KeyPairs keys) : IClassFixture<KeyPairs>
{
    [Theory]
    [InlineData(" ", 1)]
    [InlineData("\uFEFFü🦦\r\n\0", 1)]
    [InlineData("x", 1_000_000)]
    public void Text_survives_as_one_line(string part, int count)
    {
        var text = string.Concat(Enumerable.Repeat(part, count));
        var secret = keys.Encrypt(text);
        Assert.Matches(@"^lutra:jwe:[\w.-]+\z", secret);
        Assert.Equal(text, keys.Ring("new.key", "old.key").Decrypt("a", secret + "\n"));
    }

    [Fact]
    public void A_jwe_without_the_marker_is_an_ordinary_value()
    {
        var foreign = keys.Encrypt("hunter2")[SecretForm.Marker.Length..];
        Assert.Equal(foreign, keys.Ring("old.key").Decrypt("a", foreign));
    }

    [Fact]
    [CheckTier]
    public void Every_truncation_and_changed_character_is_refused()
    {
        var (secret, ring) = (keys.Encrypt("hunter2"), keys.Ring("old.key"));
        for (var at = SecretForm.Marker.Length; at < secret.Length; at++)
        {
            AssertRefused(ring, secret[..at]);

            // This changes the highest bit, because the lowest bits of a part's last character are unused.
            var other = secret[at] is (>= 'A' and <= 'Z') or (>= 'a' and <= 'f') ? 'w' : 'A';
            AssertRefused(ring, $"{secret[..at]}{other}{secret[(at + 1)..]}");
        }
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("""{"alg":1,"enc":{},"kid":[],"zip":null}""")]
    [InlineData("""{"alg":"RSA-OAEP","enc":"A256CBC-HS512","kid":"\ud800"}""")]
    public void A_malformed_header_is_refused(string header) =>
        AssertRefused(keys.Ring("old.key"), $"{SecretForm.Marker}{Base64UrlEncoder.Encode(header)}.AAAA.AAAA.AAAA.AAAA");

    [Theory]
    [InlineData("RSA1_5", "A256CBC-HS512", null)]
    [InlineData("RSA-OAEP", "A128CBC-HS256", null)]
    [InlineData("RSA-OAEP", "A256CBC-HS512", "DEF")]
    public void Other_algorithms_and_compression_are_refused(string algorithm, string encryption, string? compression)
    {
        var credentials = new EncryptingCredentials(SecretKeyFile.ReadPublic(keys.PathOf("old.pub")), algorithm, encryption);
        var token = compression is null
            ? new JsonWebTokenHandler().EncryptToken("hunter2", credentials)
            : new JsonWebTokenHandler().EncryptToken("hunter2", credentials, compression);
        AssertRefused(keys.Ring("old.key"), SecretForm.Marker + token);
    }

    [Fact]
    public void A_key_that_is_added_to_a_file_is_found_although_another_file_is_gone()
    {
        File.Copy(keys.PathOf("old.key"), keys.PathOf("retired"));
        File.Copy(keys.PathOf("old.key"), keys.PathOf("ring"));
        var (ring, secret) = (keys.Ring("retired", "ring"), keys.Encrypt("hunter2", "new.pub"));
        AssertRefused(keys.Ring(), secret);
        AssertRefused(ring, secret);
        File.Delete(keys.PathOf("retired"));
        File.AppendAllText(keys.PathOf("ring"), File.ReadAllText(keys.PathOf("new.key")));
        Assert.Equal("hunter2", ring.Decrypt("a", secret));
    }

    [Fact]
    public void A_key_in_place_of_its_file_name_is_not_quoted()
    {
        var refused = Assert.Throws<LutraException>(() => keys.Ring(File.ReadAllText(keys.PathOf("old.key"))));
        Assert.Equal("Specify the name of a key file, not the key itself.", refused.Message);
    }

    private static void AssertRefused(SecretKeyRing ring, string value)
    {
        var refused = Assert.Throws<LutraException>(() => ring.Decrypt("shop/Password", value));
        Assert.StartsWith("The secret 'shop/Password' cannot be decrypted", refused.Message, StringComparison.Ordinal);
    }
}
