using System.Security.Cryptography;
using Lutra.Extensions.Tests.Manual;
using Lutra.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Extensions.Tests.Configuration;

public sealed class SecretConfigurationTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private readonly string keyFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(keyFile);

    [Fact]
    public async Task The_example_of_the_manual_decrypts()
    {
        await store.Node.PutAsync("shop/Db/Password", EncryptForNewKey("hunter2"));
        var builder = WebApplication.CreateEmptyBuilder(new());
        using var configuration = builder.Configuration;
        ServicesPage.AddSecrets(builder, store.Address, keyFile);
        Assert.Equal("hunter2", configuration["Db:Password"]);
    }

    [Fact]
    public async Task A_damaged_secret_holds_back_the_whole_change_and_a_new_key_needs_no_restart()
    {
        await store.Node.PutAsync("sealed/Password", EncryptForNewKey("first"));
        LutraException? reported = null;
        using var manager = new ConfigurationManager();
        manager.AddLutra(store.Address, "sealed/", new LutraConfigurationOptions
        {
            ReloadOnChange = true,
            SecretKeyFiles = [keyFile],
            OnReloadError = failure => reported = failure,
        });
        await store.Node.Transaction().Then(Do.Put("sealed/Host", "db"), Do.Put("sealed/Password", "lutra:jwe:x")).RunAsync();
        await Poll.UntilAsync(() => reported is not null);
        Assert.Contains("'sealed/Password'", reported!.Message, StringComparison.Ordinal);
        Assert.Equal("first", Assert.Single(manager.AsEnumerable()).Value);

        await store.Node.PutAsync("sealed/Password", EncryptForNewKey("second"));
        await Poll.UntilAsync(() => manager["Password"] == "second");
        Assert.Equal("db", manager["Host"]);
    }

    [Fact]
    public async Task A_missing_key_is_an_error_even_for_optional_settings()
    {
        await store.Node.PutAsync("keyless/Password", EncryptForNewKey("first"));
        using var manager = new ConfigurationManager();
        var refused = Assert.Throws<LutraException>(() => manager.AddLutra(store.Node, "keyless/", optional: true));
        Assert.Matches("'keyless/Password'.*SecretKeyFiles", refused.Message);
    }

    private string EncryptForNewKey(string text)
    {
        using var pair = RSA.Create(2048);
        File.AppendAllLines(keyFile, [pair.ExportPkcs8PrivateKeyPem()]);
        var key = new RsaSecurityKey(pair.ExportParameters(includePrivateParameters: false));
        key.KeyId = Base64UrlEncoder.Encode(key.ComputeJwkThumbprint());
        return "lutra:jwe:" + new JsonWebTokenHandler().EncryptToken(text, new EncryptingCredentials(key, "RSA-OAEP", "A256CBC-HS512"));
    }
}
