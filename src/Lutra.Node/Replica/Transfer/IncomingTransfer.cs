using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;

namespace Lutra.Node.Replica.Transfer;

/// <summary>What the receiver does with the current file of a transfer.</summary>
internal enum IncomingPhase
{
    /// <summary>Writes chunks as they arrive.</summary>
    Writing,

    /// <summary>
    /// Waits for the disk. Nothing else happens meanwhile, not even the start of another transfer, which would delete the file.
    /// </summary>
    Syncing,

    /// <summary>Reads the file back.</summary>
    Verifying,
}

/// <summary>A state being received. Files are written in order and verified one by one. Changed by the receiver's stage only.</summary>
internal sealed class IncomingTransfer(NodeId leader, TransferBeginFrame begin, string folder = IncomingTransfer.Folder) : IDisposable
{
    public const string Folder = "incoming";

    private TableVerification? verification;

    public NodeId Leader => leader;

    public ulong Id => begin.Transfer;

    public LogPosition Position => begin.Position;

    public Configuration Configuration => begin.Configuration;

    public IReadOnlyList<TransferFile> Files => begin.Files;

    public IncomingPhase Phase { get; set; }

    /// <summary>The current file; the number of files once all are complete.</summary>
    public int File { get; private set; }

    /// <summary>How much of the current file is written.</summary>
    public long OffsetBytes { get; set; }

    /// <summary>The current file while it is written.</summary>
    public IFile? Open { get; set; }

    /// <summary>How many more chunks are written before the next request.</summary>
    public int ChunksToCome { get; set; }

    public bool IsComplete => File == Files.Count;

    public string CurrentPath => PathOf(File, folder);

    public IReadOnlyList<string> Paths => [.. Files.Select((_, at) => PathOf(at, folder))];

    /// <summary>
    /// Reads the next piece of the current file back from the disk; true once it is verified and the next file is current.
    /// </summary>
    public bool Verify(IFiles files)
    {
        verification ??= TableVerification.Begin(files, CurrentPath);
        if (verification.Advance() == Work.Unfinished)
            return false;
        if (verification.Checksum != Files[File].Checksum)
            throw new DamagedFileException(CurrentPath, 0, "the received table does not match the transfer's file list");
        Dispose();
        (File, OffsetBytes, Phase) = (File + 1, 0, IncomingPhase.Writing);
        return true;
    }

    public void Dispose()
    {
        verification?.Dispose();
        verification = null;
        Open?.Dispose();
        Open = null;
    }

    public static string PathOf(int file, string folder = Folder) => $"{folder}/{file:d6}.table";
}
