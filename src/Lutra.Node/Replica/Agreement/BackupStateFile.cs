using Lutra.Node.Peers.Frames;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Agreement;

/// <summary>
/// The file <c>backup-state</c>: u8 version, u128 cluster id, u64 place, the state as in <see cref="BackupCodec"/>, u32 checksum. Other
/// members have the state too, and the backup works without it, so errors do not stop the node. Thread-safe; blocks.
/// </summary>
internal sealed class BackupStateFile(NodeContext node, ClusterId cluster)
{
    private const string Name = "backup-state";

    private readonly ChecksummedFile file = new(node.Files, Name, version: 1, sizeBytesMax: 16 * 1024);
    private readonly Lock writing = new();
    private SavedBackupState? saved;
    private bool isFailing;

    /// <summary>Null if the file is missing, unreadable or from another cluster.</summary>
    public SavedBackupState? Load()
    {
        try
        {
            if (file.Read() is not { } payload)
                return null;
            var reader = new ByteReader(payload);
            if (reader.UInt128() != cluster.Value)
                return null;
            var place = reader.UInt64();
            var (state, acknowledged) = BackupCodec.ReadState(ref reader);
            return saved = new SavedBackupState(place, state, acknowledged);
        }
        catch (Exception failure) when (failure is DiskException or FormatException)
        {
            node.Log(NodeEventLevel.Warning, $"Ignoring the file '{Name}' in {node.Files.Location}: {failure.Message}");
            return null;
        }
    }

    /// <param name="current">Is called under the lock, so that an older state does not overwrite a newer one.</param>
    public void SaveIfChanged(Func<SavedBackupState> current)
    {
        lock (writing)
        {
            if (current() is not { State: not null } content || content == saved)
                return;
            try
            {
                Write(content);
                (saved, isFailing) = (content, false);
            }
            catch (DiskException failure)
            {
                if (!isFailing)
                    node.Log(NodeEventLevel.Warning, $"Saving the state of the backup failed and will be retried: {failure.Message}");
                isFailing = true;
            }
        }
    }

    private void Write(SavedBackupState content)
    {
        var writer = new ByteWriter();
        writer.UInt128(cluster.Value);
        writer.UInt64(content.Place);
        BackupCodec.WriteState(writer, content.State, content.Acknowledged);
        file.Write(writer.Written);
    }
}
