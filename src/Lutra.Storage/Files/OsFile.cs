using Microsoft.Win32.SafeHandles;

namespace Lutra.Storage.Files;

/// <summary>An open file of the operating system. Thread-safe, because every read and write names its offset.</summary>
internal sealed class OsFile : IFile
{
    // Unbuffered.
    private readonly FileStream stream;

    // Asking the stream for it costs a system call.
    private readonly SafeFileHandle handle;

    public OsFile(string path, FileMode mode, bool writable)
    {
        Path = path;
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = writable ? FileAccess.ReadWrite : FileAccess.Read,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (mode == FileMode.CreateNew && !OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            stream = new FileStream(path, options);
            handle = stream.SafeFileHandle;
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(path, mode == FileMode.CreateNew ? "create" : "open", exception);
        }
    }

    public string Path { get; }

    /// <summary>For a single writer that needs a stream. It is closed with the file.</summary>
    public Stream Stream => stream;

    public long Length
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(handle);
            }
            catch (Exception exception) when (OsErrors.IsKnown(exception))
            {
                throw OsErrors.Of(Path, "stat", exception);
            }
        }
    }

    public int Read(Span<byte> target, long offset)
    {
        try
        {
            var done = 0;
            while (done < target.Length)
            {
                var count = RandomAccess.Read(handle, target[done..], offset + done);
                if (count == 0)
                    break;
                done += count;
            }
            return done;
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.OfRead(Path, offset, exception);
        }
    }

    public void Write(ReadOnlySpan<byte> source, long offset)
    {
        try
        {
            RandomAccess.Write(handle, source, offset);
        }
        catch (NotSupportedException exception)
        {
            throw new DiskException(Path, "write", "opened for reading only", exception);
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(Path, "write", exception);
        }
    }

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
        }
        catch (NotSupportedException exception)
        {
            throw new DiskException(Path, "resize", "opened for reading only", exception);
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(Path, "resize", exception);
        }
    }

    public bool TryAllocateZeros(long offset, long length) => UnixCalls.TryZeroRange(handle, offset, length);

    public void Sync()
    {
        var windows = OperatingSystem.IsWindows();
        var error = windows ? WindowsCalls.SyncData(handle) : UnixCalls.SyncData(handle);
        if (error != 0)
            throw OsErrors.Of(Path, windows ? "FlushFileBuffers" : "fdatasync", error);
    }

    public void Dispose() => stream.Dispose();
}
