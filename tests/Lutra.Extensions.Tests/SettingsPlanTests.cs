using System.Text;
using Lutra.Settings.Documents;
using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Tests;

public sealed class SettingsPlanTests
{
    [Fact]
    public async Task The_provider_reads_a_document_with_its_names_and_spelling()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await ApplyAsync(
            node, "\uFEFF{ // mail\r\n\"Mail\": {\"Hosts\": [\"a\", {\"On\": true}], \"V\": 1.10, \"None\": null,}, \"A:B\": 1e3}");
        var read = new ConfigurationBuilder().AddLutra(node, "shop").Build();
        string[] names = ["mail:hosts:0", "Mail:Hosts:1:On", "Mail:V", "Mail:None", "A:B"];
        Assert.Equal(["a", "true", "1.10", null, "1e3"], names.Select(name => read[name]));
    }

    [Theory]
    [InlineData("""{"a": [1, 2], "b": 1}""", """{"a": [1]}""", false, "a/0=1 b=1")]
    [InlineData("""{"a": [{"x": 1, "y": 1}]}""", """{"a": [{"x": 2}]}""", false, "a/0/x=2")]
    [InlineData("""{"a": [1], "b": [1], "c": 1}""", """{"a": [], "b": null, "c": [2]}""", false, "a= c/0=2")]
    [InlineData("""{"a": [], "b": "", "c": 1}""", """{"a": [1], "b": {"x": 1}, "c": {"x": 1}}""", false, "a/0=1 b/x=1 c=1 c/x=1")]
    [InlineData("""{"a": {"/": 1, "b": 1}}""", """{"a": {"/": null}}""", false, "a= a/b=1")]
    [InlineData("""{"mail:host": 1}""", """{"Mail": {"Host": 2}}""", false, "Mail/Host=2")]
    [InlineData("""{"a": {"404": 1}}""", """{"a": {"500": 1}}""", false, "a/404=1 a/500=1")]
    [InlineData("""{"a": 1, "b": 1}""", """{"a": {"/": 1, "b": 2}}""", true, "a=1 a/b=2")]
    public async Task A_second_document_replaces_what_it_covers(string first, string second, bool prunes, string expected)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await ApplyAsync(node, first);
        var after = await ApplyAsync(node, second, prunes);
        var stored = await ReadAsync(node);
        Assert.Equal(expected, string.Join(' ', stored.Keys.Select(key => $"{stored.PathOf(key)}={key.Text()}")));
        Assert.Equal<KeyValue>(stored.Keys, after.Keys);
    }

    [Fact]
    public async Task A_preview_writes_nothing_and_is_refused_once_a_setting_has_changed()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var first = await node.ApplySettingsAsync("shop", """{"a": 1, "b": 1}""");
        var preview = await node.PreviewSettingsAsync("shop", """{"a": 2}""");
        Assert.Equal((first, "shop/b"), (node.Revision, Assert.Single(preview.Kept).KeyText()));

        var other = await node.PutAsync("shop/c", "1");
        Assert.Null(await preview.TryApplyAsync());
        Assert.Equal(other.Revision, node.Revision);

        await node.ApplySettingsAsync("shop", """{"a": 2}""", prune: true);
        Assert.Equal("""{"a":"2"}""", string.Concat((await node.ReadSettingsAsync("shop")).Where(each => !char.IsWhiteSpace(each))));
    }

    [Fact]
    public async Task Replicas_that_apply_the_same_document_at_once_write_it_once()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var before = node.Revision;
        var revisions = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => node.ApplySettingsAsync("shop/", """{"a": 1}""").AsTask()));
        Assert.All(revisions, revision => Assert.Equal(before.Next, revision));
    }

    [Fact]
    public async Task Pruning_spares_neighbours_and_leased_keys_which_may_also_come_meanwhile()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var lease = (await node.GrantLeaseAsync(600)).Lease;
        await node.PutAsync("shop2/a", "1");
        await node.PutAsync(new PutOperation("shop/early"u8.ToArray(), default, lease));
        var plan = await PlanAsync(node, """{"a": 1}""", prunes: true);
        await node.PutAsync(new PutOperation("shop/late"u8.ToArray(), default, lease));
        Assert.NotNull(await plan.WriteAsync(node, default));
        Assert.Equal(4, await node.ListAsync(KeyRange.All).CountAsync());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(SettingsDocument.KeysMax)]
    public async Task A_write_is_one_revision_and_none_after_a_concurrent_change(int keys)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        Assert.Equal(node.Revision.Next, (await ApplyAsync(node, Many("old"))).Revision);
        Operation[] rivals =
        [
            new PutOperation("shop/k1"u8.ToArray(), default),
            new PutOperation("shop/new"u8.ToArray(), default),
            new DeleteOperation(KeyRange.Single("shop/k2"u8.ToArray())),
        ];
        foreach (var rival in rivals)
        {
            var (tag, plan) = ((await ReadAsync(node)).Tag, await PlanAsync(node, Many("new")));
            var raced = await node.TransactAsync(new TransactionOperation([], [rival], []));
            Assert.Null(await plan.WriteAsync(node, default));
            Assert.Equal(raced.Revision, node.Revision);
            Assert.NotEqual(tag, (await ReadAsync(node)).Tag);
        }

        string Many(string value) => $"{{{string.Join(',', Enumerable.Range(0, keys).Select(key => $"\"k{key}\": \"{value}\""))}}}";
    }

    [Theory]
    [InlineData("{\n\"a\": 1,\n\"a\": {}}", "Line 3: 'a' is already set on line 2")]
    [InlineData("{\"a\": {\"b\": 1},\n\"A:B\": 2}", "Line 2: 'A:B' is already set on line 1")]
    [InlineData("{\n\"a/b\": 1}", "Line 2: the name 'a/b' contains '/'")]
    [InlineData("{\n\"a\": no, \"secret\": 1}", "Line 2: invalid JSON. Text must be in double quotes.")]
    [InlineData("{\n\"a\": \"\\ud800\"}", "Line 2: a string is not valid")]
    [InlineData("{}\n{}", "Line 2: invalid JSON")]
    [InlineData("[1]", "Line 1: the top level")]
    [InlineData("", "Line 1: invalid JSON. The document is empty.")]
    [InlineData("{}", "The document has no settings")]
    public async Task A_bad_document_is_refused(string json, string message)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var refused = await Assert.ThrowsAsync<LutraException>(() => PlanAsync(node, json, prunes: true));
        Assert.StartsWith(message, refused.Message, StringComparison.Ordinal);
    }

    private static Task<StoredSettings> ReadAsync(LutraNode node) => StoredSettings.ReadAsync(node, "shop", default, default, default);

    private static async Task<SettingsPlan> PlanAsync(LutraNode node, string json, bool prunes = false) =>
        new(await ReadAsync(node), JsonSettings.Read(Encoding.UTF8.GetBytes(json)), prunes);

    private static async Task<StoredSettings> ApplyAsync(LutraNode node, string json, bool prunes = false) =>
        Assert.IsType<StoredSettings>(await (await PlanAsync(node, json, prunes)).WriteAsync(node, default));
}
