using System.Diagnostics;
using Google.Protobuf;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>
/// Reads watches on one stream of one store until each has received all its events according to the history, and then cancels them. An
/// additional event would arrive before the end.
/// </summary>
internal sealed class WatchReading(StoreSide side, GrpcStream stream)
{
    private const long NoWatch = -1;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly ByteString Before = ByteString.CopyFromUtf8("a");
    private static readonly ByteString After = ByteString.CopyFromUtf8("b");

    private readonly SortedDictionary<long, Seen> watches = [];
    private readonly List<V3.WatchResponse> said = [];
    private readonly SortedSet<long> progress = [];
    private string complaint = "";
    private Func<V3.Event, bool> leftOut = static _ => false;

    private sealed class Seen
    {
        public List<V3.Event> Events { get; } = [];

        public bool IsOver { get; set; }

        /// <summary>The last response was a fragment. The next one continues it.</summary>
        public bool IsInParts { get; set; }
    }

    /// <summary>The responses to the creation of watches.</summary>
    public async Task<long[]> CreateAsync(IReadOnlyList<V3.WatchCreateRequest> creates)
    {
        var ids = new List<long>();
        foreach (var create in creates)
        {
            await stream.SendAsync(new V3.WatchRequest { CreateRequest = side.Resolve(create) });

            // Events of earlier watches may come first.
            while (true)
            {
                var reply = await NextAsync();
                if (!reply.Created)
                    continue;
                ids.Add(reply.WatchId);
                break;
            }
        }

        return [.. ids];
    }

    /// <param name="expected">How many events each watch must receive, except those that <see cref="VersionDifferences"/> leaves
    /// out.</param>
    /// <param name="asksProgress">Whether to request progress afterwards.</param>
    public async Task<Answer> ToTheEndAsync(IReadOnlyDictionary<long, int> expected, long floor, bool asksProgress)
    {
        foreach (var watch in watches.Values)
            watch.Events.RemoveAll(one => VersionDifferences.IsDeleteAt(floor, one));
        leftOut = one => VersionDifferences.IsDeleteAt(floor, one);

        while (watches.Any(watch => !watch.Value.IsOver && watch.Value.Events.Count < expected.GetValueOrDefault(watch.Key)))
            await NextAsync();
        if (asksProgress && watches.Values.Any(watch => !watch.IsOver))
            await AskProgressAsync();
        foreach (var (id, watch) in watches)
        {
            if (!watch.IsOver)
                await stream.SendAsync(new V3.WatchRequest { CancelRequest = new V3.WatchCancelRequest { WatchId = id } });
            while (!watch.IsOver)
                await NextAsync();
        }

        foreach (var (id, watch) in watches)
        {
            said.Add(new V3.WatchResponse { WatchId = id, Events = { watch.Events } });
            if (watch.IsInParts)
                complaint = "the last response of a watch was a part of one";
        }

        said.AddRange(progress.Select(revision => new V3.WatchResponse { WatchId = NoWatch, Header = new V3.ResponseHeader { Revision = revision } }));

        // Watches are created in order, but the store chooses when each of them ends.
        return new Answer(0, complaint, [.. said.OrderBy(reply => reply.Created ? long.MinValue : reply.WatchId).Select(reply => side.Symbols(reply))]);
    }

    // No progress is sent while a watch has undelivered events, so the request is repeated.
    private async Task AskProgressAsync()
    {
        var started = Stopwatch.GetTimestamp();
        while (!progress.Contains(side.Revision))
        {
            if (Stopwatch.GetElapsedTime(started) > Patience)
                throw new InvalidOperationException($"No progress was told up to {side.Revision}: {string.Join(", ", progress)}");
            await stream.SendAsync(new V3.WatchRequest { ProgressRequest = new V3.WatchProgressRequest() });

            // A watch with an invalid range is refused at once, which gives something to wait for.
            await stream.SendAsync(new V3.WatchRequest { CreateRequest = new V3.WatchCreateRequest { Key = After, RangeEnd = Before } });
            while (!await IsRefusalAsync())
            {
                // The remaining responses.
            }
        }

        async Task<bool> IsRefusalAsync() => await ReadAsync() is { Created: true, Canceled: true };
    }

    private async Task<V3.WatchResponse> NextAsync()
    {
        var reply = await ReadAsync();
        if (reply.Events.Count == 0 && !IsProgress(reply))
            said.Add(reply);
        return reply;
    }

    private async Task<V3.WatchResponse> ReadAsync()
    {
        var reply = await stream.ReadAsync<V3.WatchResponse>() ?? throw new InvalidOperationException($"The stream ended: {stream.End.Status} {stream.End.Message}");
        if (reply.Created && !reply.Canceled)
            watches[reply.WatchId] = new Seen();
        if (watches.TryGetValue(reply.WatchId, out var watch))
        {
            // The store chooses how many revisions a response has.
            watch.Events.AddRange(reply.Events.Where(one => !leftOut(one)));
            watch.IsOver |= reply.Canceled;
            watch.IsInParts = reply.Fragment;
        }

        if (IsProgress(reply))
            progress.Add(reply.Header.Revision);
        return reply;
    }

    private static bool IsProgress(V3.WatchResponse reply) => reply is { WatchId: NoWatch, Created: false, Canceled: false };
}
