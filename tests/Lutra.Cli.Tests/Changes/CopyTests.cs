using Lutra.Cli.Tests.BadInput;
using Lutra.Cli.Tests.Secrets;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Tests.Changes;

/// <summary>cp, mv, and diff of two folders.</summary>
[Collection(nameof(CommandSweepTests))]
public sealed class CopyTests(KeyPairs keys) : IClassFixture<KeyPairs>, IAsyncLifetime
{
    private const string Initial = "a/x=one a/y=two b/y=old b/z=own";

    private ServedNode served = null!;

    private LutraNode Node => served.Node;

    public async ValueTask InitializeAsync()
    {
        served = await ServedNode.StartAsync();
        foreach (var pair in Initial.Split(' '))
            await Node.PutAsync(pair[..3], pair[4..]);
    }

    public ValueTask DisposeAsync() => served.DisposeAsync();

    [Theory]
    [InlineData("cp a/ c", $"{Initial} c/x=one c/y=two")]
    [InlineData("cp a/ b/ --only-missing", "a/x=one a/y=two b/x=one b/y=old b/z=own")]
    [InlineData("cp a/x c/", $"{Initial} c/x=one")]
    [InlineData("mv a/x a/x2", "a/x2=one a/y=two b/y=old b/z=own")]
    [InlineData("mv a/ b/ --overwrite --transport rest", "b/x=one b/y=two b/z=own")]
    [InlineData("mv --prefix a c --beyond-folder", "b/y=old b/z=own c/x=one c/y=two")]
    public async Task It_is_one_revision_that_undo_takes_back(string line, string expected)
    {
        Assert.Contains("lutra undo 6", await RunAsync(0, $"{line} --yes"), StringComparison.Ordinal);
        Assert.Equal(expected, await ContentAsync());
        await RunAsync(0, "undo 6 --yes");
        Assert.Equal(Initial, await ContentAsync());
    }

    [Theory]
    [InlineData("mv a/ c/ --dry-run --yes", 0, "+ c/x\n+ c/y\n- a/x\n- a/y\n2 to create")]
    [InlineData("cp a/x c --dry-run -o json --show-values", 0, """{"type":"created","key":"c","after":"one"}""")]
    [InlineData("cp a/x c --dry-run -o json --show-values=false", 0, """{"type":"created","key":"c"}""")]
    [InlineData("mv a/ c/", 1, "--yes")]
    [InlineData("mv a/ b/ --yes", 4, "--overwrite")]
    [InlineData("mv a/ b/ --only-missing --yes", 2, "A move would delete")]
    [InlineData("cp a/ b/ --only-missing --overwrite --yes", 2, "cannot be combined")]
    [InlineData("cp a/y b/y --only-missing --yes", 0, "No changes; 1 unchanged.")]
    [InlineData("diff typo/ b/", 0, "Note: No key begins with 'typo/'.")]
    [InlineData("diff a/ typo/", 0, "Note: No key begins with 'typo/'.")]
    [InlineData("export --format env", 2, "lutra get --prefix PREFIX --format")]
    [InlineData("user add ann --password pw", 2, "lutra user add NAME:PASSWORD")]
    [InlineData("mv a/ a/old/ --yes", 2, "overlap")]
    [InlineData("mv a/x a/ --yes", 2, "the same")]
    [InlineData("mv a c --yes", 3, "write 'a/'")]
    [InlineData("diff a/ b/", 0, "deleted\ta/x\tone\t\nchanged\tb/y\ttwo\told\ncreated\tb/z\t\town\n")]
    [InlineData("diff --prefix a b --to 3", 0, "deleted\ta/y")]
    [InlineData("diff a/y b/y -p", 0, "differ  a/y  b/y\n    1 - two\n    1 + old\n")]
    [InlineData("diff a/y b", 3, "write 'b/'")]
    [InlineData("diff --from yesterday 14:00", 0, "write 'yesterday 14:00'")]
    [InlineData("diff 2 3", 3, "use --from and --to")]
    public async Task Previews_and_refusals_write_nothing(string line, int exit, string said)
    {
        Assert.Contains(said, await RunAsync(exit, line), StringComparison.Ordinal);
        Assert.Equal(5, Node.Revision.Value);
    }

    [Theory]
    [InlineData("put a/x new", false)]
    [InlineData("put a/new new", false)]
    [InlineData("del a/x", false)]
    [InlineData("put b/x new", false)]
    [InlineData("del b/y", false)]
    [InlineData("put b/z new", true)]
    public async Task A_write_after_the_preview_stops_a_move_that_it_concerns(string meanwhile, bool succeeds)
    {
        var request = new CopyRequest("a/"u8.ToArray(), "b/"u8.ToArray(), IsPrefix: true) { Moves = true };
        var preview = await CopyPlan.CreateAsync(Node, request, Revision.None, default);
        await Assert.ThrowsAsync<LutraException>(() => preview.TryApplyAsync(overwrites: false, SettingsMistakes.None, default));
        await RunAsync(0, meanwhile);
        var plan = await CopyPlan.CreateAsync(Node, request, preview.Revision, default);
        Assert.Equal(succeeds, await plan.TryApplyAsync(overwrites: true, SettingsMistakes.None, default) is not null);
        Assert.Equal(succeeds ? 7 : 6, Node.Revision.Value);
    }

    [Theory]
    [InlineData("cp a/ b/ --overwrite")]
    [InlineData("mv a/aB3 b/")]
    public async Task The_names_of_data_are_not_reviewed(string line)
    {
        foreach (var key in (string[])["b/Ab3", "b/shards/0", "b/shards/1", "a/aB3", "a/shards/0"])
            await Node.PutAsync(key, key);
        await RunAsync(0, $"{line} --yes");
        Assert.True(await Node.ExistsAsync("b/aB3"));
    }

    [Fact]
    public async Task A_single_record_is_not_copied()
    {
        await Node.PutAsync("a/ring", """<key id="1" version="1"></key>""");
        Assert.Contains("record of a service", await RunAsync(2, "cp a/ring b/ --yes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cp a/List/1 b/List/1")]
    [InlineData("cp a/List/0 b/List/0 --overwrite")]
    [InlineData("mv b/y b/Y")]
    [InlineData("mv b/List/2 b/List/1")]
    public async Task A_key_that_is_named_by_itself_may_change_a_list_or_its_own_spelling(string line)
    {
        foreach (var key in (string[])["a/List/0", "a/List/1", "b/List/0", "b/List/2"])
            await Node.PutAsync(key, key);
        await RunAsync(0, $"{line} --yes");
    }

    [Theory]
    [InlineData("Hosts/0", "Hosts/0 Hosts/1 New/0 New/1", "Hosts/1")]
    [InlineData("Hosts/0/Name", "Hosts/0/Tls", "Hosts/0/Tls")]
    [InlineData("Hosts__0 mail:to:0", "Hosts__1 Mail/To/1 Mail/From", "Hosts__1 Mail/To/1")]
    [InlineData("Replicas/0 Hosts Cache", "Cache/Host Hosts/0 Replicas", "Cache/Host Hosts/0 Replicas")]
    [InlineData("Hosts/main", "Hosts/0 Hosts/1", "Hosts/0 Hosts/1")]
    [InlineData("log_level db/host HTTP_PROXY", "Db/Host a-b a_b http_proxy log-level", "Db/Host a_b log-level")]
    [InlineData("Currency/$", "Currency/£ Currency/€", "")]
    [InlineData("Users/17 Codes/0 Codes/other Mail Mail/Host", "Codes/404 Mail/Port Users/18", "")]
    public async Task Missing_keys_that_would_change_what_the_settings_mean_are_named_and_left_out(string prod, string staging, string left)
    {
        foreach (var key in prod.Split(' ').Select(name => $"prod/{name}").Concat(staging.Split(' ').Select(name => $"staging/{name}")))
            await Node.PutAsync(key, "1");
        var leftOut = left.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        var said = await RunAsync(0, "cp staging/ prod/ --only-missing --yes");

        Assert.All(leftOut, name => Assert.Contains($"'prod/{name}' is left out", said, StringComparison.Ordinal));
        Assert.Equal(
            prod.Split(' ').Union(staging.Split(' ').Except(leftOut)).Select(name => $"prod/{name}").Order(StringComparer.Ordinal),
            await Node.ListAsync("prod/").Select(key => key.KeyText()).ToListAsync());
        foreach (var name in leftOut.Where(name => name != "Hosts/1" || prod != "Hosts/main"))
            Assert.Contains("No changes", await RunAsync(0, $"cp staging/{name} prod/{name} --only-missing"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cp staging/ prod/ --only-missing", 2)]
    [InlineData("cp staging/Sms/ prod/Sms/", 2)]
    [InlineData("cp staging/Sms/Key prod/Sms/Key", 2)]
    [InlineData("cp staging/ b/ --only-missing", 2)]
    [InlineData("cp staging/ prod/ --allow other-key", 0)]
    [InlineData("cp staging/ empty/ --only-missing", 0)]
    [InlineData("cp staging/Sms/ prod/staging/Sms/", 0)]
    [InlineData("mv prod/Db/Key prod/Mail/Key", 0)]
    [InlineData("mv staging/Sms/Key staging/Sms/KEY", 0)]
    public async Task A_secret_is_not_copied_to_readers_that_have_no_secret_for_its_key(string line, int exit)
    {
        await Node.PutAsync("staging/Sms/Key", keys.Encrypt("1", "new.pub"));
        await Node.PutAsync("prod/Db/Key", keys.Encrypt("2"));
        await Node.PutAsync("prod/staging/Crm/Key", keys.Encrypt("3"));
        await Node.PutAsync("prod/Mail/Host", "mail1");
        Assert.Contains(exit == 0 ? "undo" : "--allow other-key", await RunAsync(exit, $"{line} --yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_missing_keys_are_copied_once_the_target_has_its_own_value_of_a_new_secret()
    {
        await Node.PutAsync("a/Sms", keys.Encrypt("1", "new.pub"));
        var refusal = await RunAsync(2, "cp a/ b/ --only-missing --yes");
        Assert.Contains("Put a value there that is encrypted for their key", refusal, StringComparison.Ordinal);
        await Node.PutAsync("b/Sms", keys.Encrypt("2"));
        Assert.Contains("1 to create", await RunAsync(0, "cp a/ b/ --only-missing --yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_destination_that_is_too_large_to_review_still_takes_a_copy()
    {
        for (var key = 0; key < 17; key++)
            await Node.PutAsync($"c/large{key}", new string('x', 1 << 20));
        Assert.Contains("cannot be read as a whole", await RunAsync(0, "cp a/ c/ --yes"), StringComparison.Ordinal);
        Assert.Equal("two", (await Node.GetAsync("c/y"))!.Text());
    }

    [Fact]
    public async Task A_file_is_not_taken_for_a_folder()
    {
        var run = await CommandRun.OfAsync(["cp", Environment.ProcessPath!, "a/", "-s", served.Address, "--timeout", "60"]);
        Assert.Contains("lutra put KEY - < FILE", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leases_move_but_locks_and_state_machines_do_not()
    {
        await Node.GrantLeaseAsync(3600, 7);
        await RunAsync(0, "put a/host up --lease 7");
        await RunAsync(0, "mv a/ c/ --yes");
        Assert.Equal(7, (await Node.GetAsync("c/host"))!.Lease);

        await RunAsync(0, "put c/lock/7 me --lease 7");
        Assert.Contains("'c/lock/7' belongs to a lock", await RunAsync(2, "mv c/ d/ --yes"), StringComparison.Ordinal);
        Assert.Contains("not copied: 'c/host', 'c/lock/7'", await RunAsync(0, "cp c/ d/ --yes"), StringComparison.Ordinal);
        Assert.EndsWith("c/y=two d/x=one d/y=two", await ContentAsync(), StringComparison.Ordinal);

        await Node.PutAsync("b/bank/log/tail", $"{Guid.Empty:N}-1");
        Assert.Contains("'b/bank/' is a state machine", await RunAsync(2, "cp b/ e/ --yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_limits_are_those_of_apply()
    {
        var settings = string.Join(',', Enumerable.Range(0, 4096).Select(key => $"\"service-{key}\": {key}"));
        await Node.ApplySettingsAsync("many/", $"{{{settings}}}");
        await RunAsync(0, "mv many/ moved/ --yes");
        await RunAsync(0, "undo 7 --yes");
        await RunAsync(0, "cp many/ copy/ --yes");
        await Node.PutAsync("many/more", "1");
        Assert.Equal("deleted\tmany/more\t1\t\n", await RunAsync(0, "diff many/ copy/"));
        Assert.Contains("more than 4096 keys", await RunAsync(2, "mv many/ moved/ --yes"), StringComparison.Ordinal);

        await Node.PutAsync("a/x", new string('x', 1 << 20));
        await Node.PutAsync("a/y", new string('y', 1 << 20));
        Assert.Contains("one subfolder at a time, or export", await RunAsync(2, "mv a/ c/ --yes"), StringComparison.Ordinal);
        Assert.Equal(12, Node.Revision.Value);
    }

    private async Task<string> ContentAsync() => string.Join(
        ' ', (await Node.RangeAsync(new RangeOperation(KeyRange.All))).KeyValues.Select(key => $"{key.KeyText()}={key.Text()}"));

    private async Task<string> RunAsync(int exit, string line)
    {
        var run = await CommandRun.OfAsync([.. line.Split(' '), "-s", served.Address, "--timeout", "60"]);
        Assert.True(exit == run.Exit, $"{line}: {run}");
        return (run.Output + run.Errors).ReplaceLineEndings("\n");
    }
}
