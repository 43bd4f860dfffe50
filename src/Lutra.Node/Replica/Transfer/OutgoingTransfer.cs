using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Checksums;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// A state being sent to one member. The loop may end the transfer while the sender's stage reads; the tables are then released after that
/// read.
/// </summary>
internal sealed class OutgoingTransfer(ulong id, NodeId follower, PinnedTables tables, Configuration configuration, int chunkBytes, long nowMillis) : IDisposable
{
    private readonly Lock gate = new();
    private bool isReading;
    private bool isOver;

    // How much of each file was read, and its checksum so far. The sender's stage only.
    private readonly (long Bytes, uint Checksum)[] verified = new (long, uint)[tables.Files.Count];

    public ulong Id => id;

    public NodeId Follower => follower;

    public PinnedTables Tables => tables;

    public Configuration Configuration => configuration;

    public SendWindow Window { get; } =
        new([.. tables.Files.Select(file => file.LengthBytes)], chunkBytes, nowMillis, TransferSender.WindowChunks);

    public TransferBeginFrame Begin(Term term) =>
        new(id, term, tables.Applied, configuration, [.. tables.Files.Select(file => new TransferFile(file.Number, file.LengthBytes, file.Checksum))]);

    /// <summary>False if the transfer has ended. After true the tables stay until <see cref="EndReading"/>.</summary>
    public bool TryBeginReading()
    {
        lock (gate)
        {
            isReading = !isOver;
            return isReading;
        }
    }

    /// <exception cref="DamagedFileException">The chunk is unreadable, or ends a file whose checksum is wrong.</exception>
    public byte[] Read(Chunk chunk)
    {
        var (file, bytes) = (tables.Files[chunk.File], new byte[chunk.LengthBytes]);
        tables.Read(file, bytes, chunk.OffsetBytes);
        ref var read = ref verified[chunk.File];
        if (read.Bytes == chunk.OffsetBytes)
            read = (read.Bytes + bytes.Length, Crc32C.Extend(read.Checksum, bytes));
        return read.Bytes < file.LengthBytes || read.Checksum == file.Checksum
            ? bytes
            : throw new DamagedFileException(file.Path, 0, "the table checksum does not match the manifest");
    }

    public void EndReading()
    {
        lock (gate)
        {
            isReading = false;
            if (isOver)
                tables.Dispose();
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isOver = true;
            if (!isReading)
                tables.Dispose();
        }
    }
}
