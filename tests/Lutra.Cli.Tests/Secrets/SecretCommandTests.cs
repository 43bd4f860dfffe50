using System.Text;
using System.Text.RegularExpressions;
using Lutra.Cli.Commands.Secrets;
using Lutra.Cli.Tests.BadInput;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Tests.Secrets;

public sealed class SecretCommandTests(KeyPairs keys) : IClassFixture<KeyPairs>
{
    [Theory]
    [InlineData("{ // ü🦦\n\"Db\": {\"P\": \"a\\\"ü\" , \"N\": 12 },\"x\":1}", "db",
        "{ // ü🦦\n\"Db\": {\"P\": \"<a\"ü>\" , \"N\": \"<12>\" },\"x\":1}")]
    [InlineData("# ü🦦\r\nDb:\r\n  P: a b  # c\r\n  P2: d\r\n", "Db:P", "# ü🦦\r\nDb:\r\n  P: \"<a b>\"  # c\r\n  P2: d\r\n")]
    [InlineData("a:\n  k: | # c\n    x\n    y\n\n  # d\n  b: 1\n", "a/k", "a:\n  k: \"<x\ny\n>\" # c\n\n  # d\n  b: 1\n")]
    [InlineData("a: >-\r\n  x\r\n  y\r\nb: u\r\n  v", "*", "a: \"<x y>\"\r\nb: \"<u v>\"")]
    [InlineData("a: &p !!str 'x''y'\nb: *p\n", "b", "a: &p !!str \"<x'y>\"\nb: *p\n")]
    [InlineData("a: [x, {b: \"y\"}, ~, '']\n", "a/", "a: [\"<x>\", {b: \"<y>\"}, ~, '']\n")]
    [InlineData("# ü\r\n export DB__P = a#b # c\r\nB=1", "DB__P", "# ü\r\n export DB__P = <a#b> # c\r\nB=1")]
    [InlineData("A_KEY=\"x\ny\"# c\nB=1\nC_KEY='z'", "*_key", "A_KEY=\"<x\ny>\"# c\nB=1\nC_KEY='<z>'")]
    public async Task Only_the_chosen_values_change_and_only_once(string text, string name, string expected)
    {
        var file = keys.PathOf("settings");
        foreach (var encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode])
        {
            await File.WriteAllTextAsync(file, text, encoding);
            await RunTwiceAsync($"encrypt @settings {name} --public-key-file @old.pub", "old.key", encoding);
            await RunTwiceAsync("rotate @settings --secret-key-file @old.key --public-key-file @new.pub", "new.key", encoding);
        }

        async Task RunTwiceAsync(string line, string key, Encoding encoding)
        {
            await RunAsync(0, line);
            var content = await File.ReadAllBytesAsync(file);
            Assert.Equal(
                encoding.GetString(encoding.Preamble) + expected,
                Regex.Replace(encoding.GetString(content), @"lutra:jwe:[\w.-]+", found => $"<{keys.Ring(key).Decrypt("a", found.Value)}>"));
            await RunAsync(0, line);
            Assert.Equal(content, await File.ReadAllBytesAsync(file));
        }
    }

    [Theory]
    [InlineData("a: hunter2", "@settings a typo", "no setting 'typo'")]
    [InlineData("a: hunter2", "hunter2", "never from an argument")]
    [InlineData("a: !hunter2", "@settings a", "Line 1")]
    [InlineData("a: *hunter2", "@settings a", "Line 1")]
    [InlineData("a: lutra:jwe:hunter2", "@settings a", "damaged")]
    [InlineData("a: &p hunter2\nc: *p\n*p : b", "@settings a", "other settings")]
    public async Task A_mistake_changes_nothing_and_quotes_no_value(string text, string arguments, string message)
    {
        await File.WriteAllTextAsync(keys.PathOf("settings"), text);
        var errors = await RunAsync(2, $"encrypt {arguments} --public-key-file @old.pub");
        Assert.Contains(message, errors, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", errors, StringComparison.Ordinal);
        Assert.Equal(text, await File.ReadAllTextAsync(keys.PathOf("settings")));
    }

    [Fact]
    public async Task A_remaining_copy_of_a_secret_is_reported()
    {
        await File.WriteAllTextAsync(keys.PathOf("settings"), "a: hunter2\nb: hunter3\nurl: postgres://shop:hunter2@db");
        var errors = await RunAsync(0, "encrypt @settings a b --public-key-file @old.pub");
        Assert.Contains("'a' also occurs", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("'b' also occurs", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x: 1\r\na: #hunter2", true)]
    [InlineData("a: &hunter2\nb: 1", true)]
    [InlineData("a: &hunter2 more", true)]
    [InlineData("a:\n  - #hunter2\n  - b", true)]
    [InlineData("a: '#hunter2' # c", false)]
    [InlineData("a: &p hunter2\nb: *p", false)]
    [InlineData("a: '' # c", false)]
    [InlineData("a:\n# c", false)]
    [InlineData("a: # set in CI", false)]
    public async Task A_password_that_is_read_as_a_comment_or_an_anchor_is_refused(string text, bool staysReadable)
    {
        await File.WriteAllTextAsync(keys.PathOf("settings"), text);
        var errors = await RunAsync(staysReadable ? 2 : 0, "encrypt @settings a --public-key-file @old.pub");
        Assert.Equal(staysReadable, errors.Contains("stay readable", StringComparison.Ordinal));
        Assert.DoesNotContain("hunter2", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"a\": \"x\"}")]
    [InlineData("a: x # c")]
    [InlineData("a=x # c")]
    public void A_decrypted_value_is_written_so_that_it_reads_back(string text)
    {
        var source = new SettingsSource("-", Encoding.UTF8.GetBytes(text), null);
        foreach (var value in (string[])["#a b", "ü🦦\"'\\$x`", "a\r\n\tb\u0085\u2028\n"])
        {
            var content = source.Replace(new Dictionary<Range, string> { [source.Settings[0].Source] = value });
            Assert.Equal(value, new SettingsSource("-", content, null).Settings[0].Value);
        }
    }

    [Fact]
    public async Task Apply_refuses_a_forgotten_encrypt_and_a_truncated_secret_but_not_a_rotation()
    {
        await using var served = await ServedNode.StartAsync();
        var secret = keys.Encrypt("hunter1");
        for (var length = SecretForm.Marker.Length; length < secret.Length; length++)
            Assert.Null(SecretForm.KeyIdOf(secret[..length]));
        await ApplyAsync(0, $"Db: {{P: '{keys.Encrypt("hunter0")}'}}", "--check-secrets --yes");
        await ApplyAsync(0, $"Db: {{P: '{secret}', Host: a}}", "--check-secrets --yes");
        foreach (var text in (string[])["Db: {P: hunter2}", "DB__P=hunter2", "Db:\n  P: #hunter2", $"New: {secret[..^4]}"])
        {
            foreach (var mode in (string[])["--dry-run --show-values", "--yes -o json"])
                Assert.DoesNotContain("hunter2", await ApplyAsync(2, text, mode), StringComparison.Ordinal);
        }

        Assert.Equal(secret, (await served.Node.GetAsync("shop/Db/P"))!.Text());
        await ApplyAsync(0, $"Db: {{P: '{secret}', Q: '{secret}', R: '{secret}'}}", "--yes");
        var other = keys.Encrypt("hunter1", "new.pub");
        var mixed = await ApplyAsync(2, $"Db: {{P: '{other}', Q: '{secret}'}}", "--yes --allow plain-text");
        Assert.Matches("Line 1: 'shop/Db/P' is encrypted for a key(?s:.*)--allow other-key", mixed);

        // The file of another environment changes more than its secrets.
        foreach (var more in (string[])["Host: b", $"New: '{other}'"])
            await ApplyAsync(2, $"Db: {{P: '{other}', Q: '{other}', {more}}}", "--yes");
        await ApplyAsync(2, $"Db: {{P: '{other}', Q: '{other}'}}", "--yes --prune");

        // The secrets that are in no file follow in a second step.
        var rotation = await ApplyAsync(0, $"Db: {{P: '{other}', Q: '{other}'}}", "--yes");
        Assert.Contains($"rotates the secrets to the key '{SecretForm.KeyIdOf(other)}'", rotation, StringComparison.Ordinal);
        await ApplyAsync(0, $"Db: {{P: '{other}', Q: '{other}', R: '{other}'}}", "--yes");
        await ApplyAsync(2, "Db: {P: hunter2}", "--yes --allow plain");
        await ApplyAsync(0, "Db: {P: hunter2}", "--yes --allow other-key,plain-text");
        await ApplyAsync(0, "Db: {Q: hunter2}", "--yes --check-secrets=false");

        const string Plain = """{"Db": {"R": "hunter2"}}""";
        var refused = await Assert.ThrowsAsync<LutraException>(() => served.Node.ApplySettingsAsync("shop", Plain).AsTask());
        Assert.EndsWith("allow: SettingsMistakes.PlainText", refused.Message, StringComparison.Ordinal);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{served.Address}") };
        using var body = new StringContent(Plain, Encoding.UTF8, "application/json");
        Assert.False((await http.PutAsync(new Uri("config/shop", UriKind.Relative), body)).IsSuccessStatusCode);
        Assert.True((await http.PutAsync(new Uri("config/shop?dry_run&allow=plain-text", UriKind.Relative), body)).IsSuccessStatusCode);
        Assert.Equal(SettingsMistakes.PlainText, (await served.Node.PreviewSettingsAsync("shop", Plain)).Mistakes);
        await served.Node.ApplySettingsAsync("shop", Plain, SettingsMistakes.PlainText);
        Assert.Equal("hunter2", (await served.Node.GetAsync("shop/Db/R"))!.Text());

        async Task<string> ApplyAsync(int exit, string text, string options)
        {
            var file = keys.PathOf("settings");
            await File.WriteAllTextAsync(file, text);
            var run = await CommandRun.OfAsync(["apply", file, .. $"--prefix shop -s {served.Address} --timeout 1m {options}".Split(' ')]);
            Assert.True(run.Exit == exit, $"{text}: {run}");
            return run.Output + run.Errors;
        }
    }

    [Fact]
    public async Task A_new_key_is_private_and_is_never_overwritten()
    {
        await File.WriteAllTextAsync(keys.PathOf(".gitignore"), "bin/");
        await RunAsync(0, "keygen @shop");
        Assert.Equal("bin/\n*.key\n", await File.ReadAllTextAsync(keys.PathOf(".gitignore")));
        var secret = keys.Encrypt("hunter2", "shop.pub");
        await RunAsync(2, "keygen @shop");
        Assert.Equal("hunter2", keys.Ring("shop.key").Decrypt("a", secret));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(keys.PathOf("shop.key")));
    }

    /// <param name="line">An @ stands for the directory of the keys.</param>
    private async Task<string> RunAsync(int exit, string line)
    {
        var run = await CommandRun.OfAsync(["secret", .. line.Split(' ').Select(word => word[0] == '@' ? keys.PathOf(word[1..]) : word)]);
        Assert.True(run.Exit == exit, $"lutra secret {line} ended with {run.Exit}: {run.Errors}");
        return run.Errors;
    }
}
