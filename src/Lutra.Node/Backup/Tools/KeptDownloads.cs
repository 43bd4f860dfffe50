using System.Security.Cryptography;
using System.Text;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Tools;

/// <summary>
/// Keeps the objects that a restore downloads in a directory, as they are stored, so that it resumes after an interruption. A file has the
/// object and its SHA-256, because it is not synced. The files give way when the disk gets full.
/// </summary>
internal sealed class KeptDownloads(IBackupDestination source, string path) : IBackupDestination
{
    private const long RoomCheckMillis = 100;
    private const long MarginBytes = 256L << 20;

    private readonly Lock gate = new();
    private OsFiles? files;
    private long keptBytes;
    private long nextRoomCheck;

    public string Location => source.Location;

    /// <summary>Until then nothing is kept, because the directory may not be the restore's.</summary>
    /// <returns>Whether an earlier attempt has left objects.</returns>
    public bool Begin()
    {
        lock (gate)
        {
            files = new OsFiles(path);
            keptBytes = new DirectoryInfo(path).EnumerateFiles().Sum(file => file.Length);
            return keptBytes > 0;
        }
    }

    /// <summary>Discards the files before the restore would lack room. Between two calls it may rewrite all that it has.</summary>
    /// <returns>Whether it has done so now.</returns>
    public bool DiscardIfShortOfRoom()
    {
        if (files is null || Environment.TickCount64 < nextRoomCheck)
            return false;
        nextRoomCheck = Environment.TickCount64 + RoomCheckMillis;
        var room = OsFiles.RoomOf(path);
        if (room.FreeBytes >= DirectoryDestination.ReserveBytesOf(room) + MarginBytes + Interlocked.Read(ref keptBytes))
            return false;
        Discard();
        return true;
    }

    /// <summary>Deletes the files, and keeps no more.</summary>
    public void Discard()
    {
        lock (gate)
        {
            files = null;
            if (Directory.Exists(path))
                Directory.Delete(path, recursive: true);
        }
    }

    public async Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken)
    {
        var file = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        if (Load(file) is { } kept)
            return kept;
        var stored = await source.GetAsync(name, cancellationToken).ConfigureAwait(false);
        if (stored is not null)
            Save(file, stored);
        return stored;
    }

    public IAsyncEnumerable<BackupObject> ListAsync(string prefix, string after, CancellationToken cancellationToken) =>
        source.ListAsync(prefix, after, cancellationToken);

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        throw new NotSupportedException("A restore does not write to the backup.");

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        throw new NotSupportedException("A restore does not write to the backup.");

    private byte[]? Load(string name)
    {
        lock (gate)
        {
            if (files?.Exists(name) != true)
                return null;
            using (var file = files.Open(name, writable: false))
            {
                var stored = new byte[Math.Clamp(file.Length - SHA256.HashSizeInBytes, 0, BackupObject.SizeBytesMax)];
                Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
                file.Read(stored, 0);
                file.Read(hash, stored.Length);
                if (hash.SequenceEqual(SHA256.HashData(stored)))
                    return stored;
            }

            files.Delete(name);
            return null;
        }
    }

    private void Save(string name, byte[] stored)
    {
        lock (gate)
        {
            try
            {
                using var file = files?.Create(name);
                file?.Write(stored, 0);
                file?.Write(SHA256.HashData(stored), stored.Length);
                Interlocked.Add(ref keptBytes, stored.Length);
            }
            catch (DiskException)
            {
                // The restore does not depend on the file, and reports a disk that fails.
            }
        }
    }
}
