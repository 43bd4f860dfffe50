namespace Lutra.Acceptance.Etcd;

/// <summary>etcdctl lock and elect, which etcd's client builds from leases, transactions and watches.</summary>
public abstract class LockCommands
{
    private readonly Etcdctl etcdctl;

    protected LockCommands(EtcdTarget target)
    {
        target.Require();
        etcdctl = new Etcdctl(target);
    }

    [Fact]
    public async Task A_lock_waits_for_the_one_who_holds_it()
    {
        using var first = etcdctl.Follow("lock", "mutex");
        Assert.StartsWith("mutex/", await first.LineAsync(), StringComparison.Ordinal);
        using var second = etcdctl.Follow("lock", "mutex");
        await KeysAsync("mutex/", 2);
        first.Interrupt();
        Assert.StartsWith("mutex/", await second.LineAsync(), StringComparison.Ordinal);
        second.Interrupt();
        await KeysAsync("mutex/", 0);
    }

    [Fact]
    public async Task A_lock_is_held_while_a_command_runs() =>
        Assert.Equal("held", await etcdctl.PrintAsync("lock", "mutex for a command", "echo", "held"));

    [Fact]
    public async Task An_election_has_one_leader_and_then_the_next()
    {
        using var first = etcdctl.Follow("elect", "election", "one");
        Assert.StartsWith("election/", await first.LineAsync(), StringComparison.Ordinal);
        Assert.Equal("one", await first.LineAsync());
        using var second = etcdctl.Follow("elect", "election", "two");
        using var observer = etcdctl.Follow("elect", "-l", "election");
        Assert.Equal("one", (await observer.LinesAsync(2))[1]);
        await KeysAsync("election/", 2);
        first.Interrupt();
        Assert.Equal("two", (await second.LinesAsync(2))[1]);
        Assert.Equal("two", (await observer.LinesAsync(2))[1]);
        second.Interrupt();
        await KeysAsync("election/", 0);
    }

    // A test waits for its keys to go, because their expiry would change the revision during another test.
    private Task KeysAsync(string prefix, int count) => Poll.UntilAsync(
        async () => (await etcdctl.PrintAsync("get", prefix, "--prefix", "--keys-only")).AsSpan().Count(prefix.AsSpan()) == count);
}

[Collection(OnLutra.Name)]
public sealed class LockCommandsOnLutra(OneLutra target) : LockCommands(target);

[Collection(OnEtcd.Name)]
public sealed class LockCommandsOnEtcd(OneEtcd target) : LockCommands(target);
