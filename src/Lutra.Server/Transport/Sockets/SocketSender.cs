using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Lutra.Server.Transport.Sockets;

/// <summary>
/// Runs one send at a time, and lets go of its buffers when it ends. The socket's own methods refer to them until the next send, so each
/// connection would keep its last response in memory that no account covers.
/// </summary>
internal sealed class SocketSender(Socket socket) : SocketAsyncEventArgs(unsafeSuppressExecutionContextFlow: true), IValueTaskSource<int>
{
    private ManualResetValueTaskSourceCore<bool> completion;

    /// <returns>The number of bytes that were sent.</returns>
    public ValueTask<int> SendAsync(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment)
            SetBuffer(MemoryMarshal.AsMemory(bytes.First));
        else
            BufferList = SegmentsOf(bytes);
        completion.Reset();
        return socket.SendAsync(this) ? new(this, completion.Version) : new(Finish());
    }

    public int GetResult(short token)
    {
        completion.GetResult(token);
        return Finish();
    }

    public ValueTaskSourceStatus GetStatus(short token) => completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        completion.OnCompleted(continuation, state, token, flags);

    protected override void OnCompleted(SocketAsyncEventArgs e) => completion.SetResult(true);

    private static List<ArraySegment<byte>> SegmentsOf(in ReadOnlySequence<byte> bytes)
    {
        List<ArraySegment<byte>> segments = [];
        foreach (var part in bytes)
            segments.Add(MemoryMarshal.TryGetArray(part, out var segment) ? segment : part.ToArray());
        return segments;
    }

    private int Finish()
    {
        BufferList = null;
        SetBuffer(default);
        return SocketError == SocketError.Success ? BytesTransferred : throw new SocketException((int)SocketError);
    }
}
