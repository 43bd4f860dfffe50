using System.Text;
using Lutra.Client;
using Lutra.Server.Tests.Auth;

namespace Lutra.Server.Tests.Client;

/// <summary>Reverting a range on a node with authentication: embedded, and through both transports.</summary>
public sealed class RevertTests(AuthNode node) : IClassFixture<AuthNode>
{
    private readonly string prefix = node.Name() + "/";

    private KeyRange Keys => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private ILutraHistory Embedded => node.Node.History;

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task Only_keys_that_differ_are_written_however_many_revisions_changed_them(LutraTransport transport)
    {
        await using var client = Connect("both", transport);
        await WriteAsync(client, "deleted=old", "overwritten=old", "same=old", "untouched=old");
        var request = new RevertRequest(Keys, node.Node.Revision);
        await WriteAsync(client, "created=1", "deleted=1", "deleted", "overwritten=1", "overwritten=2");
        await WriteAsync(client, "same=1", "same=old", "gone=1", "gone");
        var damaged = node.Node.Revision;

        string[] expected = ["created Delete", "deleted Restore", "overwritten Restore"];
        Assert.Equal(expected, await ActionsAsync(client.History, request with { DryRun = true }));
        Assert.Equal(damaged, node.Node.Revision);
        Assert.Equal(expected, await ActionsAsync(client.History, request));
        Assert.Equal(["deleted=old", "overwritten=old", "same=old", "untouched=old"], await ContentAsync());
        var written = await Embedded.ReadAsync(new HistoryQuery(Keys) { From = damaged.Next }).ToListAsync();
        Assert.Equal(Enumerable.Repeat((damaged.Next, (string?)"both"), 3), written.Select(change => (change.Revision, change.User)));
        Assert.Empty(await ActionsAsync(client.History, request));
    }

    [Fact]
    public async Task A_revert_of_one_user_leaves_the_changes_of_others()
    {
        await using var culprit = Connect("both");
        await using var other = Connect("writer");
        await WriteAsync(other, "after=old", "before=old", "between=old", "confirmed=old", "only=old", "others=old");
        var request = new RevertRequest(Keys, node.Node.Revision) { User = "both" };
        await WriteAsync(culprit, "after=bad", "between=bad", "confirmed=same", "only=bad");
        await WriteAsync(other, "after=theirs", "before=theirs", "between=theirs", "confirmed=same", "others=theirs");
        await WriteAsync(culprit, "before=bad", "between", "only=worse");

        await using var root = Connect("root");
        Assert.Equal(
            ["after ChangedSince", "before Restore", "between Restore", "confirmed ChangedSince", "only Restore"],
            await ActionsAsync(root.History, request));
        Assert.Equal(
            ["after=theirs", "before=theirs", "between=theirs", "confirmed=same", "only=old", "others=theirs"], await ContentAsync());
        Assert.Contains("only AlreadyUndone", await ActionsAsync(root.History, request));
    }

    [Fact]
    public async Task A_live_lease_is_attached_again_and_an_ended_one_is_reported()
    {
        var lease = (await node.Node.GrantLeaseAsync(600)).Lease;
        await node.Node.PutAsync(Put("held=old") with { Lease = lease });
        await node.Node.PutExpiringAsync(Put("session=old"), TimeSpan.FromMinutes(10));
        var request = new RevertRequest(Keys, node.Node.Revision);
        await WriteAsync(node.Node, "held=old", "session");

        Assert.Equal(["held Restore", "session LeaseEnded"], await ActionsAsync(Embedded, request));
        Assert.Equal(["session RestoreWithoutLease"], await ActionsAsync(Embedded, request with { DropEndedLeases = true }));
        Assert.Equal([lease, 0], await node.Node.ListAsync(Keys).Select(found => found.Lease).ToListAsync());
        Assert.Equal(["session AlreadyUndone"], await ActionsAsync(Embedded, request));
    }

    [Fact]
    public async Task An_interrupted_revert_resumes_and_keeps_what_was_written_after_its_plan()
    {
        foreach (var batch in Enumerable.Range(1000, 8392).Chunk(128))
            await node.Node.TransactAsync(new TransactionOperation([], [.. batch.Select(number => Put($"{number}=old"))], []));
        await node.Node.PutAsync(Put("large=") with { Value = new byte[LutraLimits.RequestSizeBytesMax - 100] });
        var request = new RevertRequest(Keys, node.Node.Revision);
        await node.Node.DeleteAsync(new DeleteOperation(Keys));

        var first = await Embedded.RevertPageAsync(request);
        await WriteAsync(node.Node, "1000=theirs", "9391=theirs", "new=theirs");
        var actions = await Embedded.RevertAsync(request with { Until = first.Revision }).CountBy(each => each.Action).ToDictionaryAsync();
        Assert.Equal((8191, 2, 200), (actions[UndoAction.AlreadyUndone], actions[UndoAction.ChangedSince], actions[UndoAction.Restore]));
        var left = await Embedded.DiffAsync(new DiffQuery(Keys, request.To)).Select(each => NameOf(each.Key)).ToListAsync();
        Assert.Equal(["1000", "9391", "new"], left);
    }

    [Theory]
    [InlineData("reader", "m/")]
    [InlineData("writer", "m/")]
    [InlineData("both", "m")]
    public async Task Even_a_plan_needs_permission_to_read_and_write_the_range(string user, string start)
    {
        await using var client = Connect(user);
        var request = new RevertRequest(KeyRange.Prefix(Encoding.UTF8.GetBytes(start)), node.Node.Revision) { DryRun = true };
        Assert.Equal(LutraError.Denied, (await Assert.ThrowsAsync<LutraException>(() => ActionsAsync(client.History, request))).Error);
    }

    private Task<List<string>> ActionsAsync(ILutraHistory history, RevertRequest request) =>
        history.RevertAsync(request).Select(each => $"{NameOf(each.Difference.Key)} {each.Action}").ToListAsync().AsTask();

    /// <param name="writes">Each is name=value, or a name to delete.</param>
    private async Task WriteAsync(ILutraClient client, params string[] writes)
    {
        foreach (var write in writes)
        {
            if (write.Contains('=', StringComparison.Ordinal))
                await client.PutAsync(Put(write));
            else
                await client.DeleteAsync(prefix + write);
        }
    }

    private async Task<List<string>> ContentAsync() =>
        await node.Node.ListAsync(Keys).Select(found => $"{NameOf(found.Key)}={found.Text()}").ToListAsync();

    private string NameOf(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span)[prefix.Length..];

    private PutOperation Put(string write) =>
        new(Encoding.UTF8.GetBytes(prefix + write.Split('=')[0]), Encoding.UTF8.GetBytes(write.Split('=')[1]));

    private LutraClient Connect(string user, LutraTransport transport = LutraTransport.Grpc) =>
        PatientClient.Connect(node.Served.Address, transport, new ClientCredentials(user, AuthNode.Password));
}
