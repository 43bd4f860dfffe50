using Google.Protobuf;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Cli.Commands.Bench.Kubernetes.Traffic;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Tests.Bench;

public sealed class EventCheckTests
{
    private readonly ObjectTable pods = new ClusterObjects(new KubernetesPlan(1) { IsBusy = true }).Pods;
    private readonly List<Event> events;
    private readonly EventCheck check;

    public EventCheckTests()
    {
        pods[0] = pods[1] = new ObjectState(5, 0, 1);
        check = new EventCheck(pods.Copy(), 10);
        var (old, other, next, last) = (new ObjectId(0), new ObjectId(1), new ObjectId(0, 1), new ObjectId(0, 2));
        events =
        [
            new() { Kv = Key(old, 5, 11, 2), PrevKv = Key(old, 5, 5, 1) },
            new() { Kv = Key(other, 5, 12, 2), PrevKv = Key(other, 5, 5, 1) },
            new() { Kv = Key(old, 5, 13, 3), PrevKv = Key(old, 5, 11, 2) },
            Deletion(14, Key(old, 5, 13, 3)),
            new() { Kv = Key(next, 15, 15, 1) },
            Deletion(16, Key(next, 15, 15, 1)),
            new() { Kv = Key(last, 17, 17, 1) },
        ];
    }

    [Fact]
    public void A_complete_history_passes_and_leads_to_the_digest_of_its_last_state()
    {
        Assert.All(events, change => Assert.Null(Apply(change)));
        Assert.NotEqual(pods.Digest, check.Digest);
        (pods[0], pods[1]) = (new ObjectState(17, 2, 1), new ObjectState(12, 0, 2));
        Assert.Equal((17, pods.Digest), (check.Revision, check.Digest));
    }

    [Fact]
    public void A_value_that_was_found_correct_is_no_other_version_and_no_other_object()
    {
        var (kind, id) = (pods.Kind, new ObjectId(0));
        var value = kind.Value(id, 1).ToByteArray();
        Assert.True(kind.IsValue(value, id, 1) && kind.IsValue(value, id, 1));
        Assert.False(kind.IsValue(value, id, 3));
        Assert.False(kind.IsValue(value, new ObjectId(0, 1), 1));
        value[^1]++;
        Assert.False(kind.IsValue(value, id, 1));
    }

    [Theory]
    [InlineData("0 0", "came twice")]
    [InlineData("0 1 2 3 3", "came after revision 14")]
    [InlineData("1 0", "came after revision 12")]
    [InlineData("1 2", "follows a missing event of revision 11")]
    [InlineData("0 1 2 4", "follows a missing deletion")]
    [InlineData("0 1 2 3 5", "follows a missing creation")]
    [InlineData("0 1 2 3 6", "follows a missing deletion")]
    public void Events_that_are_missing_repeated_or_out_of_order_are_found(string order, string fault) =>
        Assert.EndsWith(fault, Assert.Single(order.Split(' ').Select(number => Apply(events[number[0] - '0'])).OfType<string>()), StringComparison.Ordinal);

    [Theory]
    [InlineData(2, "no previous", "has no prev_kv")]
    [InlineData(3, "no previous", "has no prev_kv")]
    [InlineData(2, "older previous", "has a wrong prev_kv")]
    [InlineData(2, "current as previous", "has a wrong prev_kv")]
    [InlineData(3, "previous value", "has a wrong prev_kv")]
    [InlineData(4, "older previous", "creates the key, but has a prev_kv")]
    [InlineData(2, "value", "has a wrong value")]
    [InlineData(2, "create revision", "has a wrong version or create_revision")]
    [InlineData(4, "create revision", "has a wrong create_revision")]
    [InlineData(2, "key", "is for a key that the benchmark did not write")]
    public void An_event_with_a_wrong_field_is_found(int number, string field, string fault)
    {
        var change = events[number];
        _ = field switch
        {
            "no previous" => change.PrevKv = null,
            "older previous" => change.PrevKv = events[0].PrevKv,
            "current as previous" => change.PrevKv = change.Kv,
            "previous value" => change.PrevKv.Value = events[0].Kv.Value,
            "value" => change.Kv.Value = change.PrevKv.Value,
            "create revision" => change.Kv.CreateRevision = 4,
            _ => (object?)(change.Kv.Key = ByteString.CopyFrom([.. change.Kv.Key.Span[..^1], (byte)'x'])),
        };
        Assert.EndsWith(fault, Assert.Single(events.Take(number + 1).Select(Apply).OfType<string>()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_progress_notification_must_not_overtake_an_event()
    {
        check.Progress(11);
        Assert.EndsWith("came after revision 11", Apply(events[0]), StringComparison.Ordinal);
    }

    private string? Apply(Event change) => check.Apply(KeyEvent.Parse(change.ToByteArray()));

    private static Event Deletion(long revision, Protocol.Etcd.KeyValue previous) =>
        new() { Type = Event.Types.EventType.Delete, Kv = new() { Key = previous.Key, ModRevision = revision }, PrevKv = previous };

    private Protocol.Etcd.KeyValue Key(ObjectId id, long created, long modified, long version) =>
        new() { Key = pods.Kind.Key(id), Value = pods.Kind.Value(id, version), CreateRevision = created, ModRevision = modified, Version = version };
}
