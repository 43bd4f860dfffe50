using Lutra.Cli.Tests.BadInput;
using Lutra.Settings.Diffs;

namespace Lutra.Cli.Tests.Changes;

/// <summary><c>lutra search</c>, whose output is not a terminal here.</summary>
[Collection(nameof(CommandSweepTests))]
public sealed class SearchTests : IAsyncLifetime
{
    private ServedNode served = null!;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        await served.Node.PutAsync("hosts/db1.prod", "up");
        await served.Node.PutAsync("mail/Db", "port: 5432\nhost: DB1.prod\nuser: mail");
        await served.Node.PutAsync("shop/Db", "Host=db1.prod;Password=hunter2");
        await served.Node.PutAsync("shop/Other", "db2.prod");
        await served.Node.PutAsync("shop/Sealed", "lutra:jwe:eyJ.db1.prod");
    }

    public ValueTask DisposeAsync() => served.DisposeAsync();

    [Theory]
    [InlineData("", "hosts/db1.prod\nmail/Db\nshop/Db\n")]
    [InlineData("--prefix shop/ --transport rest", "shop/Db\n")]
    [InlineData("--prefix mail/ --show-values", "mail/Db\t…host: DB1.prod…\n")]
    [InlineData("--prefix other/", "")]
    public async Task It_finds_names_and_values_but_no_ciphertext(string options, string expected) =>
        Assert.Equal(expected, (await SearchAsync(options)).Output.ReplaceLineEndings("\n"));

    [Fact]
    public async Task A_user_finds_each_key_that_it_may_read_once_and_no_other()
    {
        AuthChange[] accounts =
        [
            new AddUser("root", "root"), new GrantRole("root", "root"), new AddRole("team"), new AddUser("alice", "alice"),
            new GrantRole("alice", "team"), Grant(PermissionKind.Read, "shop/"), Grant(PermissionKind.ReadWrite, "shop/D"),
            Grant(PermissionKind.Read, "hosts/"), Grant(PermissionKind.Write, "mail/"), new EnableAuth(),
        ];
        foreach (var change in accounts)
            await served.Node.Users.ChangeAsync(change);

        var run = await SearchAsync("--user alice:alice");
        Assert.Equal("hosts/db1.prod\nshop/Db\n", run.Output.ReplaceLineEndings("\n"));
        Assert.Contains("Only the keys that you may read", run.Errors, StringComparison.Ordinal);
        await SearchAsync("--user alice:alice --prefix mail/", exit: 6);

        static GrantPermission Grant(PermissionKind kind, string prefix) => new("team", new(kind, Do.GetPrefix(prefix).Range));
    }

    [Theory]
    [InlineData("Db", "Host=db1.prod;Password=hunter2", "Host=db1.prod;Password=*******")]
    [InlineData("Password", "at db1.prod", "***********")]
    [InlineData("Db", "password: |\n  hunter2 db1.prod\nport: 1", "…  ****************…")]
    public void An_excerpt_is_masked_as_a_part_of_the_whole_value(string key, string value, string expected)
    {
        var put = Do.Put(key, value);
        Assert.Equal(expected, new TextSearch("db1.prod").Excerpt(new KeyValue(put.Key, put.Value, default, default, 1), masks: true));
    }

    [Theory]
    [InlineData("k9+Qx/7w==", @"""k9\u002BQx\/7w==""")]
    [InlineData("Zürich 🦦", @"""Z\u00FCrich \ud83e\udda6""")]
    [InlineData(@"files\new", @"""files\\new""")]
    [InlineData("a\b\f\n\r\t/b", @"""a\b\f\n\r\t\/b""")]
    [InlineData("a&b", @"""{\""url\"":\""a\\u0026b\""}""")]
    public void Text_that_JSON_has_escaped_is_found_and_shown_as_it_is_stored(string text, string json)
    {
        var put = Do.Put("a", $"[\"{string.Concat(Enumerable.Repeat(@"\u00e4", 50))}\",{json}]");
        var found = new KeyValue(put.Key, put.Value, default, default, 1);
        Assert.True(new TextSearch(text).Matches(found));
        Assert.Contains(json, new TextSearch(text).Excerpt(found, masks: false), StringComparison.Ordinal);
        Assert.False(new TextSearch($"{text}x").Matches(found));
    }

    private async Task<CommandRun> SearchAsync(string options, int exit = 0)
    {
        string[] more = options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var run = await CommandRun.OfAsync(["search", "db1.PROD", .. more, "-s", served.Address, "--timeout", "60"]);
        Assert.True(exit == run.Exit, $"{options}: {run}");
        return run;
    }
}
