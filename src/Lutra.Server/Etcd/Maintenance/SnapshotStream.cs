using System.Text;
using Lutra.Node.Admission;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Maintenance;

/// <summary>
/// <c>Maintenance/Snapshot</c>: this member's state at one revision, as a database file for etcd's tools, followed by its hash. Each
/// message has the number of remaining bytes.
/// </summary>
internal static class SnapshotStream
{
    private const int BlobBytesMax = 32 * 1024;

    private static readonly byte[] Version = Encoding.ASCII.GetBytes(EtcdVersions.Storage);

    public static async Task SendAsync(EtcdCall call)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        try
        {
            using var memory = await call.Client.ReserveSnapshotAsync(waits: true, stop.Token);

            // Local state, as in etcd: a snapshot must be possible without a majority.
            await foreach (var piece in call.Node.EtcdSnapshotAsync(new ReadOptions(Consistency.Local), stop.Token))
            {
                if (!await SendAsync(call, memory, piece.Bytes, piece.LeftBytes, stop.Token))
                    return;
            }
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            throw new GrpcException(EtcdErrors.Stopped);
        }
    }

    private static async ValueTask<bool> SendAsync(EtcdCall call, Reservation memory, ReadOnlyMemory<byte> piece, long leftBytes, CancellationToken stop)
    {
        while (!piece.IsEmpty)
        {
            var blob = piece[..Math.Min(BlobBytesMax, piece.Length)];
            piece = piece[blob.Length..];
            Write(call, blob.Span, leftBytes + piece.Length);
            if (!await call.Reply.FlushAsync(memory, stop))
                return false;
        }

        return true;
    }

    private static void Write(EtcdCall call, ReadOnlySpan<byte> blob, long leftBytes)
    {
        var target = new ProtoWriter(call.Reply.Begin(ProtoSize.Number(leftBytes) + ProtoSize.Message(blob.Length) + ProtoSize.Message(Version.Length)));
        target.Number(2, leftBytes);
        target.Element(3, blob);
        target.Element(4, Version);
        target.End();
    }
}
