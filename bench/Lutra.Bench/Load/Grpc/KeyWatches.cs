using Google.Protobuf;
using Lutra.Protocol.Etcd;

namespace Lutra.Bench.Load.Grpc;

/// <summary>Watches of single keys, spread over ten connections with one call each. It only counts their events.</summary>
internal sealed class KeyWatches : IDisposable
{
    private const int Connections = 10;

    private readonly (Http2Connection Connection, CountingCall Call)[] streams;
    private int opened;

    public KeyWatches(int port) => streams = [.. Enumerable.Range(0, Connections).Select(_ => Connect(port))];

    public void Open(string key, Revision from)
    {
        var (connection, call) = streams[opened++ % Connections];
        var request = new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8(key), StartRevision = from.Value } };
        connection.SendMessage(call, request.ToByteArray());
    }

    /// <summary>Waits until the watches together have had this many events.</summary>
    public Task UntilEventsAsync(int count) => Poll.UntilAsync(() => streams.Sum(stream => stream.Call.Events) == count);

    public void Dispose() => Array.ForEach(streams, stream => stream.Connection.Dispose());

    private static (Http2Connection, CountingCall) Connect(int port)
    {
        var connection = Http2Connection.Connect(port, WatchCall.Path);
        connection.StartReading();
        var call = new CountingCall();
        connection.Open(call);
        return (connection, call);
    }

    private sealed class CountingCall : GrpcCall
    {
        private int events;
        private volatile string? fault;

        public int Events => fault is null ? Volatile.Read(ref events) : throw new InvalidOperationException(fault);

        public override void Fail(string why) => fault = why;

        protected override void Take(ReadOnlySpan<byte> message)
        {
            var response = WatchResponse.Parser.ParseFrom(message);
            if (response.Canceled)
                Fail($"A watch was cancelled: {response.CancelReason}");
            Interlocked.Add(ref events, response.Events.Count);
        }
    }
}
