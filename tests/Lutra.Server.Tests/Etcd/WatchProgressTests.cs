using Lutra.Node.Api.Handlers;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Watches;
using Lutra.Server.Etcd.Watches;

namespace Lutra.Server.Tests.Etcd;

public sealed class WatchProgressTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task Each_progress_request_waits_only_until_the_writes_before_it_are_dispatched()
    {
        var host = node.Node.Host;
        var hub = new WatchHub(host.Keyspace, new IdleScheduler(), watchesMax: 1, new WatchTuning());
        var responses = new CountingWriter();
        var sender = new WatchSender(responses, static _ => default, int.MaxValue);
        using var watch = new StreamWatch(0, wantsProgress: false, isFragmented: false, static _ => { });
        watch.Open(signal => new WatchReader(hub.Open(new WatchOperation(KeyRange.Single("watched"u8.ToArray())), Revision.None, signal), host.Damage));
        sender.Add(watch);
        await sender.SendEventsAsync(watch, default);
        hub.Step();

        await WriteAndRequestAsync();
        Assert.False(sender.SendStreamProgress());
        hub.Step();
        await WriteAndRequestAsync();
        Assert.True(sender.SendStreamProgress());

        Assert.False(sender.SendStreamProgress());
        Assert.True(sender.AwaitsProgress);
        hub.Step();
        Assert.True(sender.SendStreamProgress());
        Assert.False(sender.AwaitsProgress);
        Assert.Equal(2, responses.Count);

        async Task WriteAndRequestAsync() => sender.RequestProgress(new Revision((await node.PutAsync("other", "")).Header.Revision));
    }

    [Fact]
    public async Task A_new_watch_is_notified_at_the_first_check()
    {
        var host = node.Node.Host;
        var hub = new WatchHub(host.Keyspace, new IdleScheduler(), watchesMax: 1, new WatchTuning());
        var sender = new WatchSender(new CountingWriter(), static _ => default, int.MaxValue);
        using var watch = new StreamWatch(0, wantsProgress: true, isFragmented: false, static _ => { });
        var idle = new WatchOperation(KeyRange.Single("idle"u8.ToArray()));
        watch.Open(signal => new WatchReader(hub.Open(idle, Revision.None, signal), host.Damage));
        sender.Add(watch);
        await sender.SendEventsAsync(watch, default);
        hub.Step();
        Assert.True(sender.SendWatchProgress());
    }
}
