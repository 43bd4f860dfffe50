using Lutra.Cli.Commands.Programs;
using Lutra.Cli.Tests.BadInput;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Tests.Editing;

[Collection(nameof(CommandSweepTests))]
public sealed class StoredEnvironmentTests
{
    [Theory]
    [InlineData("base/Db/Host=dev host/DB/HOST=prod", "", "DB__HOST=prod Db__Host=prod")]
    [InlineData("base/Db/Host=dev host/DB__HOST=prod", "Db__Host", "Db__Host=prod")]
    [InlineData("base/my_proxy=a host/MY_PROXY=b", "", "MY_PROXY=b my_proxy=a")]
    [InlineData("base/A/b=1 base/A/B=2", "", "A__B=2 A__b=1")]
    [InlineData("base/= base/Db/= base/Db/Host=a", "", "Db__Host=a")]
    [InlineData("base/A=lutra:jwe:x base/B=lutra:jwe:x host/A=plain", "A", "A=plain")]
    [InlineData("base/ConnectionStrings/a-b=1 base/R/a-b=2", "", "ConnectionStrings__a-b=1 ConnectionStrings__a_b=1 R__a_b=2")]
    [InlineData("base/ConnectionStrings/a-b=1 host/ConnectionStrings/a_b=2", "", "ConnectionStrings__a-b=2 ConnectionStrings__a_b=2")]
    public async Task Keys_become_variables(string keys, string only, string expected)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        foreach (var pair in keys.Split(' ').Select(each => each.Split('=')))
            await node.PutAsync(pair[0], pair[1]);
        Assert.Equal(expected, await ReadAsync(node, Revision.None, only is "" ? [] : [only]));
    }

    [Fact]
    public async Task Overrides_may_become_empty_but_a_prefix_may_not()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync("base/A", "1");
        var overridden = await node.PutAsync("host/A", "2");
        await node.DeleteAsync("host/A");
        Assert.Equal(("A=1", "A=2"), (await ReadAsync(node), await ReadAsync(node, overridden.Revision)));
        await node.DeleteAsync("base/A");
        Assert.Equal(LutraError.KeyNotFound, (await Assert.ThrowsAsync<LutraException>(() => ReadAsync(node))).Error);
    }

    [Fact]
    public async Task An_inherited_variable_overrides_every_spelling_of_a_nested_name()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync("base/Inherited/Host", "stored");
        Environment.SetEnvironmentVariable("INHERITED__HOST", "mine");
        try
        {
            Assert.Equal(OperatingSystem.IsWindows() ? "" : "Inherited__Host=mine", await ReadAsync(node));
        }
        finally
        {
            Environment.SetEnvironmentVariable("INHERITED__HOST", null);
        }
    }

    [Fact]
    public async Task A_key_that_has_given_a_variable_must_stay_a_setting_until_it_is_deleted()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var environment = new StoredEnvironment(node, ["base"], ["host"], [], new SecretKeyRing([], ""));
        await node.PutAsync("base/A", "1");
        var earlier = await node.PutAsync("host/A", "\0");
        await node.PutAsync("host/A", "2");
        Assert.Equal("2", await ValueAsync());
        await node.PutAsync("base/cache/entry", "\0");
        Assert.Equal(("2", "1"), (await ValueAsync(), await ValueAsync(earlier.Revision)));

        await node.PutAsync(new PutOperation("host/A"u8.ToArray(), new byte[] { (byte)'f', 0xfc, (byte)'r' }));
        var refusal = await Assert.ThrowsAsync<LutraException>(() => ValueAsync());
        Assert.Contains("'host/A'", refusal.Message, StringComparison.Ordinal);
        await node.DeleteAsync("host/A");
        Assert.Equal("1", await ValueAsync());
        await node.PutAsync("host/A", "\0");
        Assert.Equal("1", await ValueAsync());

        async Task<string> ValueAsync(Revision at = default) => Assert.Single((await environment.ReadAtAsync(at, default)).Variables).Value;
    }

    private static async Task<string> ReadAsync(LutraNode node, Revision at = default, params string[] only)
    {
        var state = await new StoredEnvironment(node, ["base"], ["host"], only, new SecretKeyRing([], "")).ReadAtAsync(at, default);
        return string.Join(' ', state.Variables.Select(each => $"{each.Key}={each.Value}"));
    }
}
