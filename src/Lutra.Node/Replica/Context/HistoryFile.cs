using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Context;

/// <summary>
/// The file <c>history</c>: u8 version, u128 cluster id, the ages as in <see cref="HistoryAgesCodec"/>, u32 checksum. Losing it only delays
/// compaction, so its errors do not stop the node. Thread-safe.
/// </summary>
/// <param name="inBackground">Runs an action on a thread that may block.</param>
internal sealed class HistoryFile(IFiles files, Action<Action> inBackground, Action<string> warn)
{
    private const string Name = "history";

    private readonly ChecksummedFile file = new(files, Name, version: 1, sizeBytesMax: 64 * 1024);
    private readonly Lock writing = new();
    private byte[]? pending;

    /// <summary>Null if the file is missing, unreadable or from another cluster.</summary>
    public HistoryAgesFrame? Load(ClusterId cluster)
    {
        try
        {
            if (file.Read() is not { } payload)
                return null;
            var reader = new ByteReader(payload);
            return reader.UInt128() == cluster.Value ? HistoryAgesCodec.Read(ref reader) : null;
        }
        catch (Exception failure) when (failure is DiskException or FormatException)
        {
            warn($"Ignoring the file '{Name}' in {files.Location}, which may delay the next compaction: {failure.Message}");
            return null;
        }
    }

    /// <summary>Does not block.</summary>
    public void Save(ClusterId cluster, HistoryAgesFrame ages)
    {
        var writer = new ByteWriter();
        writer.UInt128(cluster.Value);
        HistoryAgesCodec.Write(writer, ages);
        if (Interlocked.Exchange(ref pending, writer.Detach()) is null)
            inBackground(Flush);
    }

    /// <summary>Blocks until the last save is written.</summary>
    public void Flush()
    {
        lock (writing)
        {
            if (Interlocked.Exchange(ref pending, null) is not { } bytes)
                return;
            try
            {
                file.Write(bytes);
            }
            catch (DiskException failure)
            {
                warn($"Could not save the revision timestamps for automatic compaction, so a restart may delay the next compaction: {failure.Message}");
            }
        }
    }
}
