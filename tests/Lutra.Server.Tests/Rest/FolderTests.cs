using System.Text.Json;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

public sealed class FolderTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private readonly string prefix = node.Name();

    [Theory]
    [InlineData("/", 0, "=v a=v a0=v b::c=v /:1 a/:3 z/:1")]
    [InlineData("/", 1, "=v|/:1|a=v|a/:3|a0=v|b::c=v|z/:1")]
    [InlineData("/&keys_only&sort=key&descending=false", 4, "= a= /:1 a/:3|a0= b::c= z/:1")]
    [InlineData("::", 7, "=v /x=v a=v a/=v a/b=v a/c/d=v a0=v|z/z=v b:::1")]
    public async Task Pages_list_each_key_and_folder_of_one_revision_once(string delimiter, int limit, string expected)
    {
        foreach (var key in (string[])["", "/x", "a", "a/", "a/b", "a/c/d", "a0", "b::c", "z/z"])
            await node.Node.PutAsync(prefix + key, "v");
        var query = $"delimiter={delimiter}&limit={limit}";
        List<JsonElement> pages = [await ListAsync(query)];
        await node.Served.SendAsync($"DELETE /keys?prefix={prefix}");
        while (pages[^1].GetProperty("more").GetBoolean())
            pages.Add(await ListAsync($"{query}&revision={pages[0].GetProperty("revision")}&after={pages[^1].GetProperty("next")}"));

        Assert.Equal(expected, string.Join('|', pages.Select(Describe)).Replace(prefix, "", StringComparison.Ordinal));
        Assert.Equal(9, pages[0].GetProperty("count").GetInt64());
    }

    [Fact]
    public async Task A_store_that_is_not_a_local_node_lists_folders_too()
    {
        await using var server = await RunningServer.StartAsync();
        foreach (var key in (string[])["a", "b/1", "b/2", "c"])
            await server.SendAsync("PUT", $"/key/{key}", "", """{"value":"v"}""");
        Assert.Equal("a=v c=v b/:2", Describe((await server.SendAsync("GET", "/keys?delimiter=/")).Json));
    }

    [Fact]
    public async Task Large_values_end_a_page_early()
    {
        foreach (var key in (string[])["a", "b", "c/d", "e"])
            await node.Node.PutAsync(prefix + key, new string('v', 600_000));
        var page = await ListAsync("delimiter=/");
        Assert.Equal(($"{prefix}b", 0), (page.GetProperty("next").GetString(), page.GetProperty("folders").GetArrayLength()));
    }

    [Theory]
    [InlineData("descending")]
    [InlineData("sort=value")]
    [InlineData("from=a")]
    [InlineData("min_revision=2")]
    public async Task Parameters_that_do_not_apply_are_refused(string parameter) =>
        Assert.Contains("Omit it or", (await node.Served.SendAsync($"GET /keys?delimiter=/&{parameter}")).Text, StringComparison.Ordinal);

    private static string Describe(JsonElement page) => string.Join(' ', (string[])
    [
        .. page.GetProperty("keys").EnumerateArray().Select(key => $"{key.GetProperty("key")}={key.GetProperty("value")}"),
        .. page.GetProperty("folders").EnumerateArray().Select(folder => $"{folder.GetProperty("prefix")}:{folder.GetProperty("count")}"),
    ]);

    private async Task<JsonElement> ListAsync(string query) => (await node.Served.SendAsync($"GET /keys?prefix={prefix}&{query}")).Json;
}
