using System.Text;
using System.Text.Json;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Tests.Configuration;

/// <summary>A file binds from the store as it does through .NET's own JSON provider.</summary>
public sealed class AppSettingsTests(RunningStore running)
{
    private readonly LutraNode store = running.Node;
    private readonly string prefix = $"{Guid.NewGuid()}/";

    public static TheoryData<string, string[]> Members => new()
    {
        { "Tenant", ["null", "\"\"", "\"a\"", "{}"] },
        { "Port", ["null", "25"] },
        { "Limit", ["null", "\"\"", "3"] },
        { "Address", ["null", "\"http://a/\""] },
        { "Origins", ["null", "[]", """["a", "b"]""", """["c"]"""] },
        { "Tags", ["null", "[]", """["a"]"""] },
        { "Names", ["null", "[]", """["a"]"""] },
        { "Weights", ["[null, 2]", "[1, null, 3]", "[]"] },
        { "Grid", ["[[1], [], [2]]", "[[]]", "null"] },
        { "Errors", ["null", """{"a": "b"}"""] },
        { "Proxy", ["null", """{"Host": "a", "Port": 1}""", """{"Host": null, "Port": 2}"""] },
        { "Proxies", ["""[{"Host": null}, {"Host": "a"}]""", """[{}, null, {"Port": 1}]""", "[]", "null"] },
    };

    [Theory]
    [MemberData(nameof(Members))]
    public async Task A_file_binds_alike_whichever_file_was_applied_before_it(string name, string[] values)
    {
        foreach (var (before, value) in values.SelectMany(before => values.Select(value => (before, value))))
        {
            await store.ApplySettingsAsync(prefix, FileOf(before), prune: true);

            // An empty object names nothing, and so leaves the stored keys alone.
            await store.ApplySettingsAsync(prefix, FileOf(value), prune: value == "{}");
            var file = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(FileOf(value))));
            Assert.Equal((before, value, Bound(file)), (before, value, Bound(new ConfigurationBuilder().AddLutra(store, prefix))));
            Assert.Empty((await store.PreviewSettingsAsync(prefix, FileOf(value), prune: true)).Changes);
            Assert.Empty((await store.PreviewSettingsAsync(prefix, await store.ReadSettingsAsync(prefix), prune: true)).Changes);
        }

        string FileOf(string value) => $$"""{ "Name": "shop", "Shop": { "Id": 1, "{{name}}": {{value}} } }""";
    }

    [Fact]
    public async Task A_null_spares_its_neighbours_and_keys_with_a_lease()
    {
        await store.ApplySettingsAsync(prefix, """{ "Mail": { "Host": "a" }, "Mail2": 1, "mail-to": 1, "Web": { "Mail": 1 } }""");
        await store.PutAsync($"{prefix}Mail/Relay", "b", TimeSpan.FromHours(1));
        var preview = await store.PreviewSettingsAsync(prefix, """{ "mail": null }""");
        Assert.Equal($"{prefix}Mail/Host", Assert.Single(preview.Changes).Before!.KeyText());
    }

    [Theory]
    [InlineData("""{ "Db": { "Password": null } }""")]
    [InlineData("""{ "Db": null }""")]
    public async Task A_null_deletes_a_secret_only_if_that_is_allowed(string json)
    {
        await store.PutAsync($"{prefix}Db/Password", "lutra:jwe:a");
        var refusal = await Assert.ThrowsAsync<LutraException>(() => store.ApplySettingsAsync(prefix, json).AsTask());
        Assert.Contains("a null would delete it", refusal.Message, StringComparison.Ordinal);
        await store.ApplySettingsAsync(prefix, json, SettingsMistakes.PlainText);
        Assert.Empty(await store.ListAsync(prefix).ToArrayAsync());
    }

    private static string Bound(IConfigurationBuilder builder)
    {
        using var configuration = (ConfigurationRoot)builder.Build();
        return JsonSerializer.Serialize(configuration.GetSection("Shop").Get<Shop>());
    }

    private sealed class Proxy
    {
        public string? Host { get; set; }

        public int Port { get; set; }
    }

    private sealed class Shop
    {
        public string? Tenant { get; set; }

        public int Port { get; set; }

        public int? Limit { get; set; }

        public Uri? Address { get; set; }

        public string[]? Origins { get; set; }

        public List<string>? Tags { get; set; }

        public IReadOnlyList<string>? Names { get; set; }

        public int?[]? Weights { get; set; }

        public int[][]? Grid { get; set; }

        public Dictionary<string, string>? Errors { get; set; }

        public Proxy? Proxy { get; set; }

        public List<Proxy>? Proxies { get; set; }
    }
}
