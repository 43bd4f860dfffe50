using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;

namespace Lutra.Node.Tests.Auth;

public sealed class PasswordHashingTests
{
    private const string Password72 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    private readonly PasswordHashing hashing = new(cost: 4);
    private readonly ClientAccounts accounts = new(new LutraNodeOptions());

    /// <summary>
    /// The published vectors of crypt_blowfish (Openwall). The last one is how etcd hashes a password of more than 72 bytes.
    /// </summary>
    [Theory]
    [InlineData("U*U", "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW")]
    [InlineData("U*U*", "$2a$05$CCCCCCCCCCCCCCCCCCCCC.VGOzA784oUp/Z0DY336zx7pLYAy0lwK")]
    [InlineData("U*U*U", "$2a$05$XXXXXXXXXXXXXXXXXXXXXOAcXxm9kjPGEMsLznoKqmqw7tc8WCx4a")]
    [InlineData("", "$2a$05$CCCCCCCCCCCCCCCCCCCCC.7uG0VCzI2bS7j6ymqJi9CdcdxiRTWNy")]
    [InlineData(Password72, "$2a$05$abcdefghijklmnopqrstuu5s2v8.iXieOjg/.AySBTTZIIVFJeBui")]
    [InlineData(Password72 + "chars after 72 are ignored", "$2a$05$abcdefghijklmnopqrstuu5s2v8.iXieOjg/.AySBTTZIIVFJeBui")]
    public async Task Published_hashes_are_accepted(string password, string hash)
    {
        Assert.True(await VerifyAsync(password, hash));
        Assert.True(await VerifyAsync(password, hash.Replace("$2a$", "$2b$", StringComparison.Ordinal)));
        Assert.True(await VerifyAsync(password, hash.Replace("$2a$", "$2y$", StringComparison.Ordinal)));
        Assert.False(await VerifyAsync("x" + password, hash));
    }

    [Theory]
    [InlineData("P\u00e4sswort")]
    [InlineData("with a lone surrogate \ud800")]
    [InlineData(Password72)]
    public async Task A_hashed_password_is_accepted_and_each_hash_has_its_own_salt(string password)
    {
        var hash = await hashing.HashAsync(password, accounts.Embedded, TestContext.Current.CancellationToken);
        Assert.StartsWith("$2a$04$", hash, StringComparison.Ordinal);
        Assert.Equal(60, hash.Length);
        Assert.NotEqual(hash, await hashing.HashAsync(password, accounts.Embedded, TestContext.Current.CancellationToken));
        Assert.True(await VerifyAsync(password, hash));
        Assert.False(await VerifyAsync("p" + password[1..], hash));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOe")]
    [InlineData("$2a$99$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW")]
    public async Task Text_that_is_not_a_hash_accepts_no_password(string? hash) => Assert.False(await VerifyAsync("", hash));

    [Fact]
    public async Task A_password_longer_than_bcrypt_reads_cannot_be_set()
    {
        var refused = await Assert.ThrowsAsync<LutraException>(async () => await hashing.HashAsync(Password72 + "x", accounts.Embedded, TestContext.Current.CancellationToken));
        Assert.Equal(LutraError.TooLarge, refused.Error);
    }

    [Fact]
    public async Task A_login_passes_the_flood_of_another_connection()
    {
        var slow = new PasswordHashing(cost: 9);
        using var noisy = accounts.Open("noisy");
        using var gone = new CancellationTokenSource();
        var flood = Enumerable.Range(0, 400).Select(_ => slow.HashAsync("secret", noisy, gone.Token).AsTask()).ToArray();

        await slow.HashAsync("secret", accounts.Embedded, TestContext.Current.CancellationToken);

        await gone.CancelAsync();
        await ((Task)Task.WhenAll(flood)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Contains(flood, login => login.IsCanceled);
        Assert.Contains(flood, login => login.Exception?.InnerException is LutraException { Error: LutraError.Overloaded });
    }

    private ValueTask<bool> VerifyAsync(string password, string? hash) =>
        hashing.VerifyAsync("user", password, hash, accounts.Embedded, TestContext.Current.CancellationToken);
}
