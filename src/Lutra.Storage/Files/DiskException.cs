namespace Lutra.Storage.Files;

/// <summary>A file operation failed. The message names the file, the operation and the reason.</summary>
internal class DiskException(string path, string operation, string reason, Exception? inner = null)
    : IOException($"{operation} of {path} failed: {reason}", inner)
{
    public string Path { get; } = path;

    /// <summary>The file system does not permit or support the operation on this path. The disk has not failed.</summary>
    internal bool IsRefusal { get; init; }
}

/// <summary>The disk is full: nothing or only a part was written.</summary>
internal sealed class DiskFullException(string path, string operation, Exception? inner = null)
    : DiskException(path, operation, $"no space left on the device. {OtherCauses.TrimEnd('.')}", inner)
{
    /// <summary>Advice for every message about a full disk, because the operating system reports these causes in the same way.</summary>
    internal const string OtherCauses = "If df shows free space, check the inodes (df -i) and the user's disk quota.";
}

/// <summary>An operation has not returned for <paramref name="seconds"/>. Whether it was done is unknown.</summary>
internal sealed class DiskStuckException(string path, string operation, int seconds)
    : DiskException(path, operation, $"timed out after {seconds} s; check the disk");

/// <summary>Another process holds the data folder.</summary>
internal sealed class FolderInUseException(string location, string? holder)
    : DiskException(location, "lock", $"the directory is in use by another process{(holder is null ? "" : $" ({holder})")}");

/// <summary>The bytes that were written are lost: they are unreadable, or their checksum, format or order is wrong.</summary>
internal class DamagedFileException(string path, long offsetBytes, string reason)
    : DiskException(path, "read", $"corrupt at byte {offsetBytes}: {reason}")
{
    public long OffsetBytes { get; } = offsetBytes;
}
