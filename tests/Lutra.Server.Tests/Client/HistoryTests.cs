using System.Text;
using Lutra.Client;
using Lutra.Server.Tests.Auth;

namespace Lutra.Server.Tests.Client;

/// <summary>History, diff and undo on a node with authentication: embedded, and through both transports.</summary>
public sealed class HistoryTests(AuthNode node) : IClassFixture<AuthNode>
{
    private readonly string prefix = node.Name() + "/";

    private KeyRange Keys => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private ILutraHistory Embedded => node.Node.History;

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_deleted_prefix_is_found_compared_and_restored(LutraTransport transport)
    {
        await using var client = Connect("both", transport);
        var began = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        await node.Node.PutAsync(prefix + "a", "1");
        byte[] binary = [.. Keys.From.Span, 0xff];
        var written = (await client.PutAsync(new PutOperation(binary, new byte[] { 0xfe }))).Revision;
        var deleted = (await client.DeleteAsync(new DeleteOperation(Keys))).Revision;

        var changes = await client.History.ReadAsync(new HistoryQuery(Keys) { PageSize = 3 }).ToListAsync();
        Assert.Equal([(ChangeKind.Put, null), (ChangeKind.Put, "both"), (ChangeKind.Delete, "both"), (ChangeKind.Delete, "both")], changes.Select(one => (one.Kind, one.User)));
        Assert.All(changes, change => Assert.InRange(change.Time!.Value, began, DateTimeOffset.UtcNow));
        Assert.Equal(changes.Select(one => one.Time), (await Embedded.ReadAsync(new HistoryQuery(Keys)).ToListAsync()).Select(one => one.Time));
        Assert.Equal(deleted, await client.History.RevisionAtAsync(changes[^1].Time!.Value.ToOffset(TimeSpan.FromHours(2))));

        var differences = await client.History.DiffAsync(new DiffQuery(Keys, written) { PageSize = 1 }).ToListAsync();
        Assert.Equal([[(byte)'1'], [0xfe]], differences.Select(one => one.Before!.Value.ToArray()));
        Assert.All(differences, one => Assert.Null(one.After));

        Assert.Equal([UndoAction.Restore, UndoAction.Restore], await ActionsAsync(client.History, new UndoRequest(deleted) { DryRun = true }));
        Assert.Equal(deleted, node.Node.Revision);
        Assert.Equal([UndoAction.Restore, UndoAction.Restore], await ActionsAsync(client.History, new UndoRequest(deleted)));
        Assert.Empty(await client.History.DiffAsync(new DiffQuery(Keys, written)).ToListAsync());
        Assert.Equal("both", (await Embedded.ReadPageAsync(new HistoryQuery(Keys) { Descending = true })).Items[0].User);
    }

    [Fact]
    public async Task An_undo_reverts_each_kind_of_change_and_refuses_keys_that_changed_since()
    {
        foreach (var name in new[] { "overwritten", "deleted", "changed", "recreated" })
            await node.Node.PutAsync(prefix + name, "old");
        var done = await node.Node.TransactAsync(new TransactionOperation(
            [], [Put("created"), Put("overwritten"), Delete("deleted"), Put("changed"), Delete("recreated")], []));
        await node.Node.PutAsync(prefix + "changed", "newer");
        await node.Node.PutAsync(prefix + "recreated", "newer");

        Assert.Equal(
            [UndoAction.Delete, UndoAction.Restore, UndoAction.Restore, UndoAction.ChangedSince, UndoAction.ChangedSince],
            await ActionsAsync(Embedded, new UndoRequest(done.Revision)));
        Assert.Equal(["changed=newer", "deleted=old", "overwritten=old", "recreated=newer"], await ContentAsync());
    }

    [Fact]
    public async Task A_key_gets_its_lease_back_and_without_one_it_is_restored_only_on_request()
    {
        var lease = (await node.Node.GrantLeaseAsync(600)).Lease;
        await node.Node.PutAsync(Put("held") with { Lease = lease });
        await node.Node.PutExpiringAsync(Put("session"), TimeSpan.FromMinutes(10));
        var request = new UndoRequest((await node.Node.DeleteAsync(new DeleteOperation(Keys))).Revision);

        Assert.Equal([UndoAction.Restore, UndoAction.LeaseEnded], await ActionsAsync(Embedded, request));
        Assert.Equal([lease], await node.Node.ListAsync(Keys).Select(found => found.Lease).ToListAsync());
        Assert.Equal([UndoAction.AlreadyUndone, UndoAction.RestoreWithoutLease], await ActionsAsync(Embedded, request with { DropEndedLeases = true }));
        Assert.Equal([lease, 0], await node.Node.ListAsync(Keys).Select(found => found.Lease).ToListAsync());
        Assert.Equal([UndoAction.AlreadyUndone, UndoAction.AlreadyUndone], await ActionsAsync(Embedded, request));
    }

    [Fact]
    public async Task A_large_undo_resumes_where_it_was_interrupted()
    {
        foreach (var batch in Enumerable.Range(0, 1200).Chunk(128))
            await node.Node.TransactAsync(new TransactionOperation([], [.. batch.Select(number => Put($"{number}"))], []));
        await node.Node.PutAsync(new PutOperation(Encoding.UTF8.GetBytes(prefix + "large"), new byte[LutraLimits.RequestSizeBytesMax - 100]));
        var before = node.Node.Revision;
        var request = new UndoRequest((await node.Node.DeleteAsync(new DeleteOperation(Keys))).Revision);

        Assert.NotNull((await Embedded.UndoPageAsync(request)).Next);
        var actions = await ActionsAsync(Embedded, request);
        Assert.Equal([.. Enumerable.Repeat(UndoAction.AlreadyUndone, 1200), UndoAction.Restore], actions);
        Assert.Empty(await Embedded.DiffAsync(new DiffQuery(Keys, before)).ToListAsync());
    }

    [Fact]
    public async Task An_undo_never_overwrites_a_concurrent_write()
    {
        for (var round = 0; round < 40; round++)
        {
            await node.Node.PutAsync(prefix + "a", "old");
            var revision = round % 2 == 0 ? (await node.Node.PutAsync(Put("a"))).Revision : (await node.Node.DeleteAsync(Delete("a"))).Revision;
            await Task.WhenAll(ActionsAsync(Embedded, new UndoRequest(revision)), node.Node.PutAsync(prefix + "a", "theirs").AsTask());
            Assert.Equal(["a=theirs"], await ContentAsync());
        }
    }

    [Fact]
    public async Task An_undo_needs_permission_to_read_and_write_every_key()
    {
        var revision = (await node.Node.TransactAsync(new TransactionOperation([], [Put("a"), new PutOperation("secret"u8.ToArray(), default)], []))).Revision;
        foreach (var (user, range) in new[] { ("reader", Keys), ("writer", Keys), ("both", KeyRange.All), ("both", KeyRange.Prefix("none"u8.ToArray())) })
        {
            await using var refused = Connect(user);
            var failure = await Assert.ThrowsAsync<LutraException>(() => ActionsAsync(refused.History, new UndoRequest(revision) { Range = range, DryRun = true }));
            Assert.Equal(LutraError.Denied, failure.Error);
        }

        await using var client = Connect("both");
        Assert.Equal([UndoAction.Delete], await ActionsAsync(client.History, new UndoRequest(revision) { Range = Keys }));
        Assert.NotNull(await node.Node.GetAsync("secret"));
    }

    [Fact]
    public async Task A_page_token_of_other_keys_reveals_nothing()
    {
        await node.Node.PutAsync("a/1", "secret");
        await node.Node.PutAsync("a/2", "secret");
        var first = new Revision(1);
        var token = (await Embedded.DiffPageAsync(new DiffQuery(KeyRange.All, first) { PageSize = 1 })).Next;
        await using var client = Connect("reader");
        foreach (var page in new[] { token, "", "not a token" })
        {
            var failure = await Assert.ThrowsAsync<LutraException>(() => client.History.DiffPageAsync(new DiffQuery(Keys, first) { Page = page }).AsTask());
            Assert.Equal(LutraError.InvalidArgument, failure.Error);
        }
    }

    [Fact]
    public async Task Following_yields_old_and_new_changes_once()
    {
        await using var client = Connect("reader");
        var old = (await node.Node.PutAsync(Put("a"))).Revision;
        await using var pages = client.History.FollowAsync(Keys).GetAsyncEnumerator();
        Assert.True(await pages.MoveNextAsync());
        Assert.Equal(old, Assert.Single(pages.Current.Items).Revision);
        var next = pages.MoveNextAsync();
        await node.Node.PutAsync("elsewhere", "");
        var later = (await node.Node.PutAsync(Put("b"))).Revision;
        Assert.True(await next);
        Assert.Equal(later, Assert.Single(pages.Current.Items).Revision);
    }

    [Theory]
    [InlineData("GET", "history?from_revision={1}")]
    [InlineData("GET", "diff?from_revision={0}")]
    [InlineData("POST", "undo?dry_run&revision={1}")]
    [InlineData("POST", "revert?dry_run&to_revision={0}")]
    public async Task A_page_is_reserved_at_its_size_in_JSON_until_its_client_has_read_it(string method, string query)
    {
        // Each of these bytes takes six, which is more than the sockets buffer.
        const int ValueBytes = 1_400_000;
        var key = Encoding.UTF8.GetBytes(prefix);
        var first = await node.Node.PutAsync(new PutOperation(key, Enumerable.Repeat((byte)1, ValueBytes).ToArray()));
        var second = await node.Node.PutAsync(new PutOperation(key, Enumerable.Repeat((byte)2, ValueBytes).ToArray()));
        var target = string.Format(provider: null, query, first.Revision, second.Revision);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{node.Served.Address}/{target}&key={Uri.EscapeDataString(prefix)}");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"both:{AuthNode.Password}")));

        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.InRange(response.EnsureSuccessStatusCode().Content.Headers.ContentLength!.Value, 12 * ValueBytes, node.Node.Clients.Responses.UsedBytes);
        await response.Content.CopyToAsync(Stream.Null);
        await Poll.UntilAsync(() => node.Node.Clients.Responses.UsedBytes == 0);
    }

    [Fact]
    public async Task The_first_write_of_a_new_cluster_has_a_time()
    {
        await using var fresh = await LutraNode.StartInMemoryAsync();
        await fresh.PutAsync("a", "1");
        Assert.NotNull(Assert.Single((await fresh.History.ReadPageAsync(new HistoryQuery(KeyRange.All))).Items).Time);
        Assert.Equal(new Revision(1), await fresh.History.RevisionAtAsync(DateTimeOffset.UnixEpoch));
    }

    private static async Task<List<UndoAction>> ActionsAsync(ILutraHistory history, UndoRequest request) =>
        await history.UndoAsync(request).Select(undo => undo.Action).ToListAsync();

    private async Task<List<string>> ContentAsync() => await node.Node.ListAsync(Keys)
        .Select(found => $"{Encoding.UTF8.GetString(found.Key.Span)[prefix.Length..]}={Encoding.UTF8.GetString(found.Value.Span)}").ToListAsync();

    private PutOperation Put(string name) => new(Encoding.UTF8.GetBytes(prefix + name), "new"u8.ToArray());

    private DeleteOperation Delete(string name) => new(KeyRange.Single(Encoding.UTF8.GetBytes(prefix + name)));

    private LutraClient Connect(string user, LutraTransport transport = LutraTransport.Grpc) =>
        PatientClient.Connect(node.Served.Address, transport, new ClientCredentials(user, AuthNode.Password));
}
