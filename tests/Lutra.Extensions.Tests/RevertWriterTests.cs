using System.Text;
using Lutra.Abstractions.History;
using Lutra.Recipes.History;

namespace Lutra.Extensions.Tests;

public sealed class RevertWriterTests
{
    [Theory]
    [InlineData(false, UndoAction.LeaseEnded, "a=old raced=theirs z=old")]
    [InlineData(true, UndoAction.RestoreWithoutLease, "a=old leased=old raced=theirs z=old")]
    public async Task A_key_or_lease_that_changes_between_decision_and_write_does_not_stop_the_others(
        bool dropsEndedLeases, UndoAction ofLeased, string expected)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var lease = (await node.GrantLeaseAsync(600)).Lease;
        await node.PutAsync(new PutOperation("leased"u8.ToArray(), "old"u8.ToArray(), lease));
        foreach (var key in (string[])["a", "raced", "z"])
            await node.PutAsync(key, "old");
        var before = node.Revision;
        await node.DeleteAsync(new DeleteOperation(KeyRange.All));
        var steps = await node.History.DiffAsync(new DiffQuery(KeyRange.All, before))
            .Select(each => RevertStep.OfRevert(each, now: null, hasLeaseEnded: false, dropsEndedLeases)).ToArrayAsync();
        await node.PutAsync("raced", "theirs");
        await node.RevokeLeaseAsync(lease);

        await new RevertWriter(node, dropsEndedLeases).WriteAsync(steps, default);
        Assert.Equal([UndoAction.Restore, ofLeased, UndoAction.ChangedSince, UndoAction.Restore], steps.Select(step => step.Action));
        var keys = await node.ListAsync(KeyRange.All).Select(found => $"{found.KeyText()}={found.Text()}").ToListAsync();
        Assert.Equal(expected, string.Join(' ', keys));
    }

    [Fact]
    public async Task A_large_page_stays_one_revision_when_one_of_its_keys_is_refused()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        RevertStep[] steps =
        [
            .. Enumerable.Range(0, 300).Select(key => new KeyValue(Encoding.UTF8.GetBytes($"{key}"), default, default, default, 1))
                .Select(deleted => new RevertStep(new KeyDifference(deleted, null), UndoAction.Restore, ModRevision: 0)),
        ];
        var raced = await node.PutAsync("299", "theirs");

        await new RevertWriter(node, dropsEndedLeases: false).WriteAsync(steps, default);
        Assert.Equal((raced.Revision.Next, UndoAction.ChangedSince), (node.Revision, steps[^1].Action));
        Assert.Equal((300, "theirs"), (await node.ListAsync(KeyRange.All).CountAsync(), (await node.GetAsync("299"))!.Text()));
    }
}
