using Lutra.Keyspace.Commands;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>The key counts that a reader has built stay correct, however a follower's keys change.</summary>
public sealed class FollowCountTests : IDisposable
{
    private readonly KeyspaceFixture source = new();
    private readonly Follower follower = new();

    public FollowCountTests()
    {
        PutKeys(source, first: 10, count: 40);
        follower.Copy(source);
        Assert.Equal(40, Count());
    }

    [Fact]
    public void Streamed_changes_are_counted()
    {
        source.Delete("k30");
        follower.Stream(source);
        Assert.Equal(39, Count());
    }

    [Fact]
    public void Staged_changes_are_counted_once_they_are_published()
    {
        source.Result<DeleteResult>(new DeleteOperation(Text.Range("k20", "k30")));
        follower.Stream(source, changesMax: 2);
        Assert.Equal(30, Count());
    }

    [Fact]
    public void Discarded_keys_are_not_counted()
    {
        // A copy without changes stages nothing, so only the discard can drop the counts.
        using var other = new KeyspaceFixture();
        follower.Discard();
        follower.Do(new EndCopyCommand(follower.Session, Revision: 1, Floor: 0));
        PutKeys(other, first: 20, count: 15);
        follower.Stream(other);
        Assert.Equal(15, Count());
    }

    public void Dispose()
    {
        follower.Dispose();
        source.Dispose();
    }

    private static void PutKeys(KeyspaceFixture store, int first, int count)
    {
        foreach (var number in Enumerable.Range(first, count))
            store.Put($"k{number}");
    }

    private long Count() => follower.Fixture.Range(new RangeOperation(Text.Range("k", "l"), CountOnly: true)).Count;
}
