using Google.Protobuf;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>Every change of one store since the start of the sequence, received by its own watch.</summary>
internal sealed class History : IDisposable
{
    private static readonly ByteString First = ByteString.CopyFrom(0);

    private readonly StoreSide side;
    private readonly List<V3.Event> events = [];
    private GrpcStream stream;
    private long upTo;

    private History(StoreSide side, GrpcStream stream) => (this.side, this.stream, upTo) = (side, stream, side.Revision);

    public IReadOnlyList<V3.Event> Events => events;

    /// <summary>The revisions that were compacted before the watch was resumed.</summary>
    public HashSet<long> Missed { get; } = [];

    public static async Task<History> OpenAsync(StoreSide side) => new(side, await WatchAsync(side, side.Revision + 1));

    /// <summary>Continues on a new stream. Lutra ends a watch without a user when authentication is enabled.</summary>
    public async Task ResumeAsync(long compacted)
    {
        while (upTo < compacted)
            Missed.Add(++upTo);
        stream.Dispose();
        stream = await WatchAsync(side, upTo + 1);
    }

    public async Task ReadToAsync(long revision)
    {
        while (upTo < revision)
        {
            var reply = await stream.ReadAsync<V3.WatchResponse>();
            if (reply is null || reply.Canceled)
                throw new InvalidOperationException($"The watch of all keys ended: {reply}");
            events.AddRange(reply.Events);
            upTo = reply.Events.Count > 0 ? events[^1].Kv.ModRevision : upTo;
        }
    }

    /// <summary>How many events a watch must receive.</summary>
    /// <param name="create">With the numbers of this run.</param>
    public int Count(V3.WatchCreateRequest create, long since, Func<V3.Event, bool> counts) => events.Count(one => counts(one) &&
        one.Kv.ModRevision >= (create.StartRevision == 0 ? since : create.StartRevision) && Covers(create, one.Kv.Key)
        && !create.Filters.Any(filter => (int)filter == (int)one.Type));

    public void Dispose() => stream.Dispose();

    private static async Task<GrpcStream> WatchAsync(StoreSide side, long from)
    {
        var stream = side.Client.OpenAtOnce("/etcdserverpb.Watch/Watch");
        var create = new V3.WatchCreateRequest { Key = First, RangeEnd = First, StartRevision = from, PrevKv = true };
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = create });
        await stream.ReadAsync<V3.WatchResponse>();
        return stream;
    }

    private static bool Covers(V3.WatchCreateRequest create, ByteString key)
    {
        var from = create.Key.IsEmpty ? First : create.Key;
        var order = key.Span.SequenceCompareTo(from.Span);
        return create.RangeEnd.IsEmpty ? order == 0 : order >= 0 && (create.RangeEnd == First || key.Span.SequenceCompareTo(create.RangeEnd.Span) < 0);
    }
}
