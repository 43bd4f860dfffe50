using System.Reflection;
using System.Text;
using Lutra.Cli.Commands.Transfer;
using Lutra.Cli.Tests.BadInput;
using Lutra.Cli.Tests.Revisions;
using Lutra.Cli.Tests.Secrets;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Tests;

public sealed class ImportCommandTests(KeyPairs keys) : IClassFixture<KeyPairs>, IAsyncLifetime
{
    private const string Entry = """{"key":"a","value":"b"}""";

    private readonly string file = Path.GetTempFileName();
    private ServedNode served = null!;

    private LutraNode Node => served.Node;

    public async ValueTask InitializeAsync() => served = await ServedNode.StartAsync();

    public ValueTask DisposeAsync()
    {
        File.Delete(file);
        return served.DisposeAsync();
    }

    [Fact]
    public async Task An_incomplete_or_invalid_file_imports_nothing()
    {
        const string Page = """{"header":{},"kvs":[{"key":"YQ==","value":"Yg=="}],"more":true}""";
        (string Text, string Reason)[] cases =
        [
            (Page, "partial result"), ($$"""{"more":true,"keys":[{{Entry}}]}""", "partial result"),
            ("""{"kvs":[{"key":"YQ=="}]}""", "no key has a value"), ($"{Entry}\n{Entry}\n7", "Line 3"),
            ("""{"key":"a","value":"b","ttl":"soon"}""", "not a whole number"),
        ];
        foreach (var (text, reason) in cases)
            Assert.Contains(reason, await ImportAsync(2, text), StringComparison.Ordinal);
        Assert.Equal("", await ContentAsync());
        Assert.Equal("1 key.", await ImportAsync(0, Page + """{"header":{}}"""));
    }

    [Theory]
    [InlineData("", 4, "plain=old", "add --only-missing.")]
    [InlineData("--overwrite", 4, "deleted=new plain=new", "2 keys, replacing 1, not counting 2 that exist.")]
    [InlineData("--only-missing", 0, "deleted=new plain=old", "1 key, not counting 3 that exist.")]
    [InlineData("--dry-run", 4, "plain=old", "add --only-missing.")]
    [InlineData("--dry-run --overwrite", 4, "plain=old", "Would write 2 keys, replacing 1, not counting 2 that exist.")]
    public async Task A_value_is_replaced_only_on_request_and_never_under_a_lease(string options, int exit, string content, string summary)
    {
        await Node.PutAsync("plain", "old");
        await Node.PutAsync("same", "new");
        var session = await Node.PutAsync("session", "old", TimeSpan.FromHours(1));

        var said = await ImportAsync(exit, Lines("plain=new", "same=new", "session=new", "deleted=new"), options);

        Assert.EndsWith(summary, said, StringComparison.Ordinal);
        Assert.Equal($"{content} same=new session=old", await ContentAsync());
        Assert.Equal(session.Lease, (await Node.GetAsync("session"))!.Lease);
    }

    [Fact]
    public async Task Whatever_a_store_holds_is_imported_into_an_empty_one_also_after_an_interruption()
    {
        string[] pairs =
        [
            "a/LOG_LEVEL=1", "a/List/0=x", $"a/P={keys.Encrypt("1")}", "a/List/1=y", "a/log-level=2", "a/Q=lutra:jwe:cut",
            $"a/R={keys.Encrypt("2", "new.pub")}",
        ];
        await ImportAsync(0, Lines(pairs[..3]));
        await ImportAsync(0, Lines(pairs));
        Assert.Equal("0 keys, not counting 7 that exist.", await ImportAsync(0, Lines(pairs)));
    }

    [Fact]
    public async Task Of_a_key_that_a_file_has_twice_the_last_value_counts()
    {
        await ImportAsync(0, Lines("a=1", "a=2"));
        await ImportAsync(0, Lines("a=1", "a=2"));
        await ImportAsync(4, Lines("a=2", "a=1"));
        Assert.Equal("a=2", await ContentAsync());
    }

    [Theory]
    [InlineData(0, 3600, "", 4, 0)]
    [InlineData(0, 3600, "--only-missing", 0, 0)]
    [InlineData(0, 3600, "--overwrite", 0, 3600)]
    [InlineData(3600, 3600, "", 0, 3600)]
    [InlineData(3600, 7200, "--overwrite", 4, 3600)]
    [InlineData(3600, 0, "--overwrite", 4, 3600)]
    public async Task Another_expiry_counts_like_another_value(int stored, int wanted, string options, int exit, int afterwards)
    {
        await ImportAsync(0, Expiring("v", stored));
        var said = await ImportAsync(exit, Expiring("v", wanted), options);
        Assert.Equal((afterwards, exit == 4), (await TtlAsync(), said.Contains("'a'", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("v", 0, 3600)]
    [InlineData("v", 3600, 0)]
    [InlineData("v", 3600, 7200)]
    [InlineData("other", 3600, 7200)]
    public async Task Of_a_key_that_a_file_has_twice_the_last_expiry_counts(string value, int first, int last)
    {
        for (var run = 0; run < 2; run++)
        {
            await ImportAsync(0, $"{Expiring(value, first)}\n{Expiring("v", last)}");
            Assert.Equal(("a=v", last), (await ContentAsync(), await TtlAsync()));
        }
    }

    [Fact]
    public async Task Values_of_etcd_that_are_all_empty_must_be_written_out()
    {
        var refusal = await ImportAsync(2, """{"kvs":[{"key":"YQ=="}]}""");
        Assert.Contains("""jq '.kvs[].value = ""'""", refusal, StringComparison.Ordinal);
        await ImportAsync(0, """{"kvs":[{"key":"YQ==","value":""}]}""");
        Assert.Equal("a=", await ContentAsync());
    }

    [Fact]
    public async Task Every_key_that_is_left_out_is_named()
    {
        string[] names = [.. Enumerable.Range(0, 30).Select(number => $"jobs/{number}/abc")];
        await Node.GrantLeaseAsync(3600, 0xabc);
        foreach (var name in names)
            await Node.PutAsync(Do.Put(name, "old", 0xabc));
        string[] said =
        [
            (await CommandRun.OfAsync(["export", file, "-s", served.Address, "--timeout", "60"])).Errors,
            $"{await CommandRun.OfAsync(["cp", "jobs/", "copy/", "--yes", "-s", served.Address, "--timeout", "60"])}",
            await ImportAsync(4, Lines([.. names.Select(name => $"{name}=new")]), "--overwrite"),
            await ImportAsync(4, string.Concat(names.Select(name => $$"""{"key":"{{name}}","value":"","lease":7}"""))),
        ];
        Assert.All(said, text => Assert.All(names, name => Assert.Contains($"'{name}'", text, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("other", 0, 3)]
    [InlineData("k500", 0, 12)]
    [InlineData("other", 3600, 21)]
    public async Task Only_new_keys_that_do_not_expire_are_imported_in_large_batches(string stored, int ttl, int revisions)
    {
        const int Keys = 2100;
        await Node.PutAsync(stored, "old");
        var lines = Enumerable.Range(0, Keys).Select(number => $$"""{"key":"k{{number}}","value":"new","ttl":{{ttl}}}""");
        await ImportAsync(0, string.Join('\n', lines), "--overwrite");
        var imported = await Node.ListAsync("k").Where(key => key.Text() == "new").ToListAsync();
        Assert.Equal((Keys, revisions), (imported.Count, imported.DistinctBy(key => key.ModRevision).Count()));
        Assert.Equal(ttl > 0 ? Keys : 0, (await Node.LeasesAsync()).Length);
    }

    [Fact]
    public async Task A_key_that_somebody_creates_during_a_large_batch_keeps_its_value()
    {
        var store = DispatchProxy.Create<ILutraClient, RacedStore>();
        ((RacedStore)store).Node = Node;
        using var input = new MemoryStream(
            Encoding.UTF8.GetBytes(Lines([.. Enumerable.Range(0, 1100).Select(number => $"k{number}=new")])));
        var pass = new ImportPass(store, "file", overwrites: false, review: null);
        await pass.RunAsync(new ImportReader(input), first: 1, moved: () => { }, TestContext.Current.CancellationToken);
        Assert.Equal("theirs", (await Node.GetAsync("k500"))!.Text());
        Assert.Equal((1099, 1099), (pass.Created, await Node.ListAsync("k").CountAsync(key => key.Text() == "new")));
        Assert.Contains("k500", pass.Differing.Sentence("Kept"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_takes_only_small_requests_gets_small_batches()
    {
        await served.DisposeAsync();
        served = await ServedNode.StartAsync(options => options with { RequestSizeBytesMax = 8 * 1024 });
        Assert.Equal("1200 keys.", await ImportAsync(0, Lines([.. Enumerable.Range(0, 1200).Select(number => $"k{number}=v")])));
        Assert.Equal(1200, await Node.ListAsync("k").CountAsync());
    }

    [Fact]
    public async Task Only_the_values_that_are_replaced_are_reviewed()
    {
        await Node.PutAsync("links/cD3x", "1");
        await Node.PutAsync("crm/Db/Key", keys.Encrypt("1"));
        var other = keys.Encrypt("2", "new.pub");
        await ImportAsync(0, Lines("links/Cd3x=2", $"crm/Sms/Key={other}", "crm/a.json=["));
        Assert.Contains("--allow other-key", await ImportAsync(2, Lines($"crm/Db/Key={other}"), "--overwrite"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_late_line_that_the_store_would_refuse_stops_the_first_write()
    {
        var first = Lines([.. Enumerable.Range(0, 300).Select(number => $"shop/{number}=v")]);
        string[] late = [$"shop/large={new string('v', LutraLimits.RequestSizeBytesMax + 100)}", $"{new string('k', 70_000)}=v"];
        foreach (var pair in late)
            Assert.Contains("Line 301", await ImportAsync(2, $"{first}\n{Lines(pair)}"), StringComparison.Ordinal);

        AuthChange[] changes =
        [
            new AddUser("root", "pw"), new GrantRole("root", "root"), new AddUser("ann", "pw"), new AddRole("shop"),
            new GrantPermission("shop", new(PermissionKind.Read, Permission.Everything)),
            new GrantPermission("shop", new(PermissionKind.Write, KeyRange.Prefix("shop/"u8.ToArray()))), new GrantRole("ann", "shop"),
            new EnableAuth(),
        ];
        foreach (var change in changes)
            await Node.Users.ChangeAsync(change);
        await ImportAsync(6, $"{first}\n{Lines("till/a=v")}", "--user ann:pw");
        Assert.Equal("", await ContentAsync());
    }

    [Fact]
    public async Task A_copy_of_etcd_spares_the_keys_whose_lease_is_not_from_there()
    {
        await using var source = await ServedNode.StartAsync();
        string[] copy = ["import", "--from-etcd", source.Address, "--overwrite", "-s", served.Address, "--timeout", "60"];
        var lease = (await source.Node.GrantLeaseAsync(3600, 7)).Lease;
        await source.Node.PutAsync(new PutOperation("released"u8.ToArray(), "1"u8.ToArray(), lease));
        Assert.Equal(0, (await CommandRun.OfAsync(copy)).Exit);
        await source.Node.DeleteAsync("released");
        await Node.PutAsync("held", "own", TimeSpan.FromHours(1));

        Assert.Equal((0, "held=own"), ((await CommandRun.OfAsync(copy)).Exit, await ContentAsync()));
        await source.Node.PutAsync("held", "theirs");
        Assert.Equal((4, "held=own"), ((await CommandRun.OfAsync(copy)).Exit, await ContentAsync()));
    }

    [Fact]
    public async Task The_largest_value_is_imported()
    {
        var key = new string('k', 1000);
        await ImportAsync(0, Lines($"{key}={new string('v', LutraLimits.RequestSizeBytesMax - 1100)}"));
        Assert.True(await Node.ExistsAsync(key));
    }

    [Fact]
    public async Task An_export_keeps_expiries_leaves_out_locks_and_equals_that_of_the_backup()
    {
        await using var source = await BackedUpNode.StartAsync();
        await using var held = await source.Node.Locks.AcquireAsync("deploy");
        await source.Node.PutAsync("session", "ann", TimeSpan.FromHours(1));
        await source.Node.GrantLeaseAsync(3600, 0xabc);
        await source.Node.PutAsync(Do.Put("job.cooldown", "web1:4711 abc", 0xabc));
        await source.Node.PutAsync("seen/3f2a9c1b0d4e5", "");
        await source.CompactAsync();
        Assert.Equal(0, (await CommandRun.OfAsync(["backup", "export", source.Backup, file])).Exit);
        var ofBackup = await File.ReadAllTextAsync(file);

        Assert.Contains("'job.cooldown'.", (await source.RunAsync(0, "export", file)).Errors, StringComparison.Ordinal);
        Assert.Equal(ofBackup, await File.ReadAllTextAsync(file));
        await ImportAsync(0, ofBackup);
        Assert.Equal("other= seen/3f2a9c1b0d4e5= session=ann", await ContentAsync());
        Assert.Equal(3600, (await Node.LeaseAsync((await Node.GetAsync("session"))!.Lease)).GrantedTtlSeconds);
    }

    [Fact]
    public async Task Only_the_locks_that_a_store_has_marked_are_left_out_without_an_error()
    {
        const string OfConsul = """
            [{"key":"a/.lock","flags":3304740253564472344,"value":""},{"key":"b/.lock","flags":16210313421097356768,"value":"e30="},
             {"key":"c/.lock","flags":3304740253564472345,"value":"Yg=="},{"key":"jq/.lock","flags":3304740253564472300,"value":""}]
            """;
        Assert.Contains("left out: 'a/.lock', 'b/.lock', 'jq/.lock'.", await ImportAsync(0, OfConsul), StringComparison.Ordinal);
        await ImportAsync(0, """{"kvs":[{"key":"eC9h","value":"Yg==","lease":10}]}""");
        Assert.Contains("'y'", await ImportAsync(4, """{"kvs":[{"key":"eQ==","value":"Yg==","lease":"11"}]}"""), StringComparison.Ordinal);
        await ImportAsync(0, Lines("d/3f4e8a1c9b2d=10.0.0.7:8080", "e.cooldown=web1:4711"));
        Assert.Equal("c/.lock=b d/3f4e8a1c9b2d=10.0.0.7:8080 e.cooldown=web1:4711", await ContentAsync());
    }

    [Fact]
    public async Task A_state_machine_is_left_out_and_the_exit_code_says_so()
    {
        var said = await ImportAsync(4, Lines("app/log/tail=", $"seats/log/head={Guid.Empty:N}-1", "seats/log/tail="));
        Assert.Contains("'seats/'", said, StringComparison.Ordinal);
        Assert.Equal("app/log/tail=", await ContentAsync());
    }

    private static string Lines(params string[] pairs) =>
        string.Join('\n', pairs.Select(pair => pair.Split('=', 2)).Select(pair => $$"""{"key":"{{pair[0]}}","value":"{{pair[1]}}"}"""));

    private static string Expiring(string value, int ttl) => $$"""{"key":"a","value":"{{value}}","ttl":{{ttl}}}""";

    private async Task<long> TtlAsync() =>
        (await Node.GetAsync("a"))!.Lease is not 0 and var lease ? (await Node.LeaseAsync(lease)).GrantedTtlSeconds : 0;

    private async Task<string> ContentAsync() =>
        string.Join(' ', await Node.ListAsync("").Select(key => $"{key.KeyText()}={key.Text()}").ToListAsync());

    private async Task<string> ImportAsync(int exit, string text, string options = "")
    {
        await File.WriteAllTextAsync(file, text);
        string[] flags = options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var run = await CommandRun.OfAsync(["import", file, .. flags, "--endpoints", served.Address, "--timeout", "60"]);
        Assert.True(exit == run.Exit, run.ToString());
        return run.Errors.Trim();
    }

    /// <summary>Creates k500 between the reads of a large batch and its write, which is a nested transaction.</summary>
    public class RacedStore : DispatchProxy
    {
        public LutraNode Node { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            args is [TransactionOperation { Then: [TransactionOperation, ..] } large, WriteOptions options, CancellationToken stop]
                ? new ValueTask<TransactionResult>(RaceAsync(large, options, stop))
                : targetMethod!.Invoke(Node, BindingFlags.DoNotWrapExceptions, null, args, null);

        private async Task<TransactionResult> RaceAsync(
            TransactionOperation large, WriteOptions options, CancellationToken cancellationToken)
        {
            await Node.PutAsync("k500", "theirs", cancellationToken: cancellationToken);
            return await Node.TransactAsync(large, options, cancellationToken);
        }
    }
}
