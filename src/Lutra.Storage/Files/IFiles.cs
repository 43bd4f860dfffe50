namespace Lutra.Storage.Files;

/// <summary>
/// The data folder of one node. Paths are relative to it and use '/' ("log/0000000000000001.log"). The operating system and the simulator's
/// disk implement it. Failures are <see cref="DiskException"/>s.
/// </summary>
/// <remarks>
/// A name (created, renamed, deleted) is durable only after <see cref="SyncDirectory"/> of its folder; the bytes and the length of a file
/// only after a sync of the file.
/// </remarks>
internal interface IFiles
{
    /// <summary>The location of the folder, for messages.</summary>
    string Location { get; }

    /// <summary>The space on the disk; the highest number if it is unknown.</summary>
    DiskRoom Room { get; }

    bool Exists(string path);

    long Length(string path);

    /// <summary>The file names in a folder, sorted ordinally; empty if the folder does not exist.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Creates the folder and its parents unless they exist.</summary>
    void CreateDirectory(string path);

    /// <summary>Creates an empty file for reading and writing; fails if the name exists.</summary>
    IFile Create(string path);

    IFile Open(string path, bool writable);

    /// <summary>Renames a file atomically; replaces an existing file.</summary>
    void Rename(string from, string to);

    void Delete(string path);

    void SyncDirectory(string path);

    /// <summary>
    /// Locks the folder for this process until the result is disposed or the process ends. Throws <see cref="FolderInUseException"/>.
    /// </summary>
    IDisposable Lock(string path);

    /// <summary>
    /// Writes, syncs if requested, then calls <see cref="DiskRequest.Completed"/> once. The operating system's implementation completes
    /// before it returns, so call it only from a stage that may block; the simulated disk completes later.
    /// </summary>
    void Submit(DiskRequest request);
}

/// <summary>An open file. A crash may leave a write half done; concurrent calls do not.</summary>
internal interface IFile : IDisposable
{
    string Path { get; }

    long Length { get; }

    /// <summary>Returns fewer bytes than <paramref name="target"/> holds only at the end of the file.</summary>
    int Read(Span<byte> target, long offset);

    /// <summary>Writes all of <paramref name="source"/>. It is durable after the next sync.</summary>
    void Write(ReadOnlySpan<byte> source, long offset);

    void SetLength(long length);

    /// <summary>
    /// Has the file system allocate a range that reads as zeros, without writing them; the file grows if necessary. It is durable after
    /// the next sync. False if that failed for any reason: the caller then writes the zeros.
    /// </summary>
    bool TryAllocateZeros(long offset, long length) => false;

    /// <summary>
    /// Blocks until bytes and length are on disk. For opening and recovery; stages submit a <see cref="DiskRequest"/> instead.
    /// </summary>
    void Sync();
}

/// <param name="Bytes">Empty to sync only.</param>
/// <param name="Completed">Called once, maybe on another thread; null means success.</param>
internal sealed record DiskRequest(IFile File, ReadOnlyMemory<byte> Bytes, long Offset, bool Sync, Action<DiskException?> Completed)
{
    /// <summary>
    /// New tables and log segments are synced after this many bytes. With more in the page cache, a sync of the log would wait for them.
    /// </summary>
    public const int UnsyncedBytesMax = 2 * 1024 * 1024;
}

/// <param name="FreeBytes">What this process may still write.</param>
/// <param name="TotalBytes">The size of the disk.</param>
internal readonly record struct DiskRoom(long FreeBytes, long TotalBytes)
{
    public static readonly DiskRoom Unknown = new(long.MaxValue, long.MaxValue);
}
