using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Lutra.Node.Hosting.Clients;
using Lutra.Server.Http2;
using Lutra.Server.Http2.Hpack;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>The HTTP/2 stream of one call.</summary>
[SuppressMessage(
    "Reliability", "CA1001", Justification = "A token source without timer or link holds nothing to dispose of.")]
internal sealed class GrpcStream : Http2Stream, IThreadPoolWorkItem, IMessageSource
{
    private readonly GrpcServer server;
    private readonly HeaderField[] fields;
    private readonly ReceiveWindow window;
    private readonly Lock gate = new();
    private CancellationTokenSource? aborted;
    private bool isAborted;

    // What the connection's window still counts, and whether it counts what this stream receives.
    private int countedBytes;
    private volatile bool isUncounted;

    /// <param name="user">The user in the client's certificate, or null.</param>
    public GrpcStream(GrpcServer server, Http2Connection connection, int id, List<HeaderField> fields, string? user)
        : base(connection, id)
    {
        this.server = server;
        this.fields = [.. fields];
        Path = Find(":path") ?? "";
        Method = server.Find(Path);
        window = new ReceiveWindow(connection.Limits.StreamWindowBytes);
        User = user;
    }

    public string? User { get; }

    public ClientAccount Client => Connection.Transport.Features.Get<ClientAccount>()!;

    public RequestBody Body { get; } = new();

    public string Path { get; }

    /// <summary>Null if there is none at this path.</summary>
    public EtcdMethod? Method { get; }

    public Http2Writer Writer => Connection.Writer;

    public bool IsAborted => Volatile.Read(ref isAborted);

    /// <summary>Cancelled when the client has reset the stream or disconnected.</summary>
    public CancellationToken Cancellation
    {
        get
        {
            lock (gate)
            {
                if (aborted is null)
                {
                    aborted = new CancellationTokenSource();
                    if (isAborted)
                        aborted.Cancel();
                }

                return aborted.Token;
            }
        }
    }

    /// <returns>The value of a field by its lower-case name, or null.</returns>
    public string? Find(string name)
    {
        foreach (var field in fields)
        {
            if (field.Name == name)
                return field.Value;
        }

        return null;
    }

    /// <summary>Runs the call, unless the client has already cancelled it.</summary>
    public void Start()
    {
        if (IsAborted)
            return;
        Connection.Streams.HandlerBegan();
        if (Method is { BeginsAtOnce: true } && HasRequestEnded)
            _ = server.AnswerAsync(this);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    public override void Begin(List<HeaderField> fields)
    {
        if (HasRequestEnded)
            Body.Add(default, isLast: true);
    }

    public override void Receive(in ReadOnlySequence<byte> data, int sizeBytes, bool isLast)
    {
        window.Take(sizeBytes);
        Interlocked.Add(ref countedBytes, sizeBytes);
        if (isUncounted)
            Uncount();
        var kept = Body.Add(data, isLast) ? (int)data.Length : 0;
        if (sizeBytes > kept)
            Read(sizeBytes - kept);
    }

    public override void ReceiveTrailers(List<HeaderField> fields) => Body.Add(default, isLast: true);

    protected override void Aborted(Http2Error error)
    {
        CancellationTokenSource? source;
        lock (gate)
        {
            isAborted = true;
            source = aborted;
        }

        Body.Abort(error);

        // Its callbacks must not run on the thread that reads the connection.
        if (source is not null)
            _ = source.CancelAsync();
    }

    public void Read(int bytes)
    {
        if (!isUncounted)
        {
            Interlocked.Add(ref countedBytes, -bytes);
            Connection.Read(bytes);
        }

        if (!HasRequestEnded && window.Read(bytes) is > 0 and var due)
            Writer.WidenWindow(Id, due);
    }

    public void Uncount()
    {
        isUncounted = true;
        if (Interlocked.Exchange(ref countedBytes, 0) is not 0 and var bytes)
            Connection.Read(bytes);
    }

    public void Expect(int bytes)
    {
        window.Widen(bytes);
        if (!HasRequestEnded)
            Writer.WidenWindow(Id, bytes);
    }

    /// <summary>Answers with HTTP's own status.</summary>
    public void Refuse(int status) => Writer.Begin(Output, [new(":status", status.ToString(CultureInfo.InvariantCulture))], isLast: true);

    /// <inheritdoc cref="IMessageSource.Reset"/>
    public void Reset()
    {
        Writer.Reset(Output, Http2Error.InternalError);
        Aborted(Http2Error.InternalError);
    }

    /// <summary>Called when the call has been answered.</summary>
    public void Close()
    {
        if (Body.Close() is > 0 and var unread)
            Read(unread);
        Connection.Streams.HandlerEnded();
    }

    void IThreadPoolWorkItem.Execute() => _ = server.AnswerAsync(this);
}
