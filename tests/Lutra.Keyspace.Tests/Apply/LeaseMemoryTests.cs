using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests;

/// <summary>What the applier holds for the leases that one deletion touches.</summary>
public sealed class LeaseMemoryTests
{
    private const int Leases = 8000;

    [Fact]
    public void The_set_grows_with_the_leases_and_not_with_their_keys()
    {
        var set = new LeaseSet();
        var allocated = Allocations.Of(() =>
        {
            set = new LeaseSet();
            for (var key = 0; key < 20 * Leases; key++)
                set.Add((key * 7 % Leases) - 5);
        });
        Assert.InRange(allocated, 0, 48 * Leases);
        foreach (var lease in Enumerable.Range(0, Leases - 5).Concat(Enumerable.Range(-5, 5)))
            Assert.Equal(lease, set.RemoveFirst());
        Assert.True(set.IsEmpty);
    }

    [Fact]
    public void Ended_leases_take_little_memory_and_keep_their_place_among_other_changes()
    {
        var granted = new LeaseChange(7, new GrantedLease(7, 5, 0));
        LeaseChange[] all = [granted, .. Enumerable.Range(1, Leases).Select(lease => new LeaseChange(lease, null)), granted, new(7, null, 1), new(7, null)];
        var changes = new LeaseChanges();
        var allocated = Allocations.Of(() =>
        {
            changes = new LeaseChanges();
            foreach (var change in all)
                changes.Add(change);
        });
        Assert.InRange(allocated, 0, 24 * Leases);
        Assert.Equal(all, changes);
    }
}
