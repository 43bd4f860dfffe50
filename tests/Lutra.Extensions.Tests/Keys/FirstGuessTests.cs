using System.Diagnostics.Contracts;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>The calls that a .NET developer types first compile, and do what they seem to.</summary>
public sealed partial class FirstGuessTests : IAsyncLifetime
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider time = new();
    private readonly CancellationToken token = TestContext.Current.CancellationToken;
    private LutraNode store = null!;

    public async ValueTask InitializeAsync() => store = await LutraNode.StartInMemoryAsync(time);

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task A_token_may_follow_the_required_arguments()
    {
        await store.PutAsync("a/1", "text", Minute, token);
        await store.PutAsync("a/1", "text", token);
        await store.PutAsync("a/2", new byte[] { 1, 2 }, token);
        await store.Transaction().Then(Do.Put("a/3", new byte[] { 3 }), Do.Put("b", "")).RunAsync(token);
        await using (await store.Locks.AcquireAsync("locks/a", token))
            Assert.Null(await store.Locks.TryAcquireAsync("locks/a", token));

        Assert.Equal([1, 2], (await store.GetAsync("a/2", token))!.Value.ToArray());
        Assert.True(await store.DeleteAsync("a/1", token));
        Assert.Equal(2, await store.DeletePrefixAsync("a/"));
        Assert.Equal(["b"], await store.ListAsync("", token).Select(found => found.KeyText()).ToArrayAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => store.DeletePrefixAsync("").AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.GetAsync("b", new CancellationToken(true)).AsTask());
    }

    [Fact]
    public async Task Calls_of_earlier_releases_keep_their_meaning()
    {
        var first = await store.PutAsync("a", "1", new("once"));
        Assert.Equal(first, await store.PutAsync("a", "1", new("once")));
        Assert.NotNull(await store.GetAsync("a", new(Consistency.Local)));
        Assert.Null(await store.UpdateAsync("a", _ => null));
        await using var lease = await store.HoldLeaseAsync(new() { TimeToLive = Minute });
        Assert.Equal(0, Do.Put("a", "1", default).Lease);
    }

    [Fact]
    public async Task Json_works_with_and_without_metadata()
    {
        await store.PutJsonAsync("order", new Order(1));
        await store.Transaction().Then(Do.PutJson("other", new Order(2), OrderJson.Default.Order), Do.PutJson("number", 7)).RunAsync();
        await store.UpdateJsonAsync<Order>("order", order => new Order(order!.Id + 10));

        Assert.Equal(new Order(11), await store.GetJsonAsync<Order>("order"));
        Assert.Equal(new Order(2), await store.GetJsonAsync("other", OrderJson.Default.Order, token));
        Assert.Equal(7, await store.GetJsonAsync("number", OrderJson.Default.Int32));
        Assert.Null(await store.GetJsonAsync<int>("missing"));
    }

    [Fact]
    public async Task An_update_may_await()
    {
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => store.UpdateAsync("marks", async old =>
        {
            await Task.Yield();
            return old + "x";
        }).AsTask()));
        Assert.Equal("xxxxx", (await store.GetAsync("marks"))!.Text());
    }

    [Fact]
    public async Task An_update_passes_its_token_on()
    {
        Assert.Equal("True", await store.UpdateAsync("text", async (_, given) => await Task.FromResult($"{given == token}"), token));
        Assert.NotNull(await store.UpdateJsonAsync<Order>(
            "order", async (_, given) => await Task.FromResult(given == token ? new Order(1) : null), token));
    }

    [Fact]
    public async Task An_update_takes_objects_numbers_and_bytes()
    {
        Assert.Equal(new Order(1), await store.UpdateJsonAsync<Order>("order", async _ => await Task.FromResult(new Order(1))));
        Assert.Equal(1, await store.UpdateJsonAsync<int>("number", old => old + 1));
        Assert.Equal(3, await store.UpdateJsonAsync("number", old => old + 2, OrderJson.Default.Int32));
        Assert.Equal("3!"u8.ToArray(), await store.UpdateAsync("number", (KeyValue? old) => [.. old!.Value.Span, (byte)'!']));
    }

    [Fact]
    public async Task Leases_and_locks_take_durations()
    {
        await using var lease = await store.HoldLeaseAsync(5 * Minute);
        await using var usual = await store.HoldLeaseAsync(token);
        await using var held = await store.Locks.TryAcquireAsync("locks/a", Minute);

        Assert.Equal(5 * Minute, (await store.LeaseAsync(lease.Id)).TimeToLive);
        Assert.NotNull(held);
        Assert.Null(await store.Locks.TryAcquireAsync("locks/a", TimeSpan.FromMilliseconds(1), token));
    }

    [Fact]
    public async Task Keys_of_a_transaction_expire_and_a_branch_that_did_not_run_leaves_no_lease()
    {
        var nested = store.Transaction().Then(Do.PutJson("long", new Order(1), 2 * Minute));
        var transaction = store.Transaction().If(When.Missing("short"))
            .Then(Do.Put("short", "text", Minute), nested.Operation).Else(Do.Put("other", new byte[1], 3 * Minute));
        Assert.Equal(await transaction.RunAsync(new WriteOptions("once")), await transaction.RunAsync(new WriteOptions("once")));
        await Assert.ThrowsAsync<LutraException>(() => store.Transaction().Then(Do.Put("", "no key", Minute)).RunAsync().AsTask());
        Assert.Equal(2, (await store.LeasesAsync()).Length);

        time.Advance(Minute);
        Assert.Equal(["long"], await store.ListAsync("").Select(found => found.KeyText()).ToArrayAsync());
        time.Advance(Minute);
        Assert.False(await store.ExistsAsync("long"));
    }

    [Fact]
    public async Task A_fake_clock_drives_expiry()
    {
        await store.PutAsync("short", "text", Minute);
        await store.PutJsonAsync("long", new Order(1), OrderJson.Default.Order, 60 * Minute);
        var lease = await store.GrantLeaseAsync(2 * Minute);

        time.Advance(Minute - TimeSpan.FromSeconds(1));
        Assert.NotNull(await store.GetAsync("short"));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await store.GetAsync("short"));
        Assert.Equal(Minute, (await store.LeaseAsync(lease.Lease)).Remaining);
        Assert.NotNull(await store.GetAsync("long"));
        time.Advance(TimeSpan.FromDays(1));
        Assert.Null(await store.GetAsync("long"));
    }

    [Fact]
    public async Task A_transaction_whose_steps_were_discarded_is_refused()
    {
        var transaction = store.Transaction();
        _ = transaction.If(When.Missing("a"));
        _ = transaction.Then(Do.Put("a", "1"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.RunAsync().AsTask());

        _ = transaction.If(When.Missing("a")).Then(Do.Put("a", "1"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.RunAsync().AsTask());

        var condition = store.Transaction().If(When.Missing("a"));
        await condition.Then(Do.Put("a", "1")).RunAsync();
        Assert.False((await condition.RunAsync()).Succeeded);
    }

    [Fact]
    public async Task A_transaction_that_lacks_a_discarded_condition_is_refused()
    {
        Func<Transaction, Transaction>[] continuations = [t => t, t => t.Then(Do.Put("b", "1")), t => t.If(When.Missing("b"))];
        foreach (var continuation in continuations)
        {
            var transaction = store.Transaction().Then(Do.Put("a", "1"));
            _ = transaction.If(When.Exists("a"));
            var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => continuation(transaction).RunAsync().AsTask());
            Assert.Contains("t = t.If(", refused.Message);
        }

        Assert.False(await store.ExistsAsync("a"));
        var shared = store.Transaction().Then(Do.Put("a", "1"));
        var (first, second) = (shared.If(When.Missing("a")), shared.If(When.Missing("a")));
        Assert.Equal((true, false), ((await first.RunAsync()).Succeeded, (await second.RunAsync()).Succeeded));
    }

    [Fact]
    public void The_compiled_steps_of_a_transaction_have_the_attribute_that_CA1806_looks_for()
    {
        var steps = typeof(Transaction).GetMethods().Where(method => method.ReturnType == typeof(Transaction)).ToArray();
        Assert.NotEmpty(steps);
        Assert.All(steps, step => Assert.True(step.IsDefined(typeof(PureAttribute), inherit: false)));
    }

    [Fact]
    public async Task Keys_and_results_compare_by_content_and_print_readably()
    {
        await store.PutAsync("name", "otter");
        await store.PutAsync("name2", Enumerable.Repeat((byte)0xff, 100).ToArray());
        var read = store.Transaction().Then(Do.GetPrefix("name"));

        Assert.Single(new HashSet<TransactionResult> { await read.RunAsync(), await read.RunAsync() });
        Assert.Single(new HashSet<MemberList> { await store.MembersAsync(), await store.MembersAsync() });
        var (status, changes) = (await store.StatusAsync(), new HistoryQuery(KeyRange.All));
        Assert.Single(new HashSet<NodeStatus> { status with { Warnings = ["a"] }, status with { Warnings = ["a"] } });
        Assert.Equal(await store.History.ReadPageAsync(changes), await store.History.ReadPageAsync(changes));
        Assert.DoesNotContain("System.", $"{status} {await store.MembersAsync()} {await store.History.ReadPageAsync(changes)}");
        Assert.Single(new HashSet<Operation> { Do.Put("a", "1"), Do.Put("a", "1") });
        Assert.Equal(When.ValueIs("a", "1"), When.ValueIs("a", "1"));
        Assert.NotEqual(When.ValueIs("a", "1"), When.ValueIs("a", "2"));
        Assert.NotEqual(Do.Get("a"), new RangeOperation(new KeyRange("a"u8.ToArray(), ReadOnlyMemory<byte>.Empty)));
        Assert.Equal("\"name\" = \"otter\" (revision 2)", $"{await store.GetAsync("name")}");
        Assert.Matches("^\"name2\" = 0x(FF){64}… \\(100 bytes\\)", $"{await store.GetAsync("name2")}");
    }

    private sealed record Order(int Id);

    [JsonSerializable(typeof(Order))]
    private sealed partial class OrderJson : JsonSerializerContext;
}
