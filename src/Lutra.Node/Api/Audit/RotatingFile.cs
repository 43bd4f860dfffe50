using Lutra.Storage.Files;

namespace Lutra.Node.Api.Audit;

/// <summary>
/// A log file that is renamed to NAME.1, NAME.2 and so on when it is full. It is opened for each write, so writing resumes after any
/// failure, and other programs may rotate it. Thread-safe.
/// </summary>
/// <param name="rotatedMax">How many full files are kept.</param>
internal sealed class RotatingFile(string path, long bytesMax, int rotatedMax, Action<string> warn) : IDisposable
{
    private readonly Lock gate = new();

    // A pipe or terminal stays open, because its reader would take a close for the end.
    private FileStream? pipe;
    private bool hasRotationFailed;

    /// <summary>Only its owner can read a new file.</summary>
    public bool IsPrivate { get; init; } = true;

    /// <exception cref="IOException">The lines were not written.</exception>
    public void Append(ReadOnlySpan<byte> lines)
    {
        lock (gate)
        {
            try
            {
                if (Write(lines) > bytesMax && !path.StartsWith("/dev/", StringComparison.Ordinal))
                    Rotate();
            }
            catch (Exception fault) when (IsFault(fault))
            {
                throw new IOException($"The log file {path} cannot be written: {fault.Message}", fault);
            }
        }
    }

    public void Dispose() => pipe?.Dispose();

    // A limit on the size of files is reported as an argument out of range.
    private static bool IsFault(Exception fault) => fault is IOException or UnauthorizedAccessException or ArgumentException;

    /// <summary>Returns the new size of the file.</summary>
    private long Write(ReadOnlySpan<byte> lines)
    {
        var file = pipe ?? Open();
        if (!file.CanSeek)
        {
            pipe = file;
            pipe.Write(lines);
            return 0;
        }

        using (file)
        {
            var before = file.Length;
            try
            {
                file.Write(lines);
                return file.Length;
            }
            catch (Exception fault) when (IsFault(fault) && file.Length > before)
            {
                // Half a line would spoil the next one.
                file.SetLength(before);
                throw;
            }
        }
    }

    private FileStream Open()
    {
        OsFolders.Create(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, BufferSize = 0 };
        options.Share = FileShare.ReadWrite;
        if (IsPrivate && !OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, options);
    }

    private void Rotate()
    {
        try
        {
            // Only the files below the first gap move, so a rotation that keeps failing deletes no more of them.
            var name = File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path;
            var free = Enumerable.Range(1, rotatedMax).FirstOrDefault(number => !File.Exists($"{name}.{number}"), rotatedMax);
            for (var number = free; number > 0; number--)
                File.Move(number == 1 ? name : $"{name}.{number - 1}", $"{name}.{number}", overwrite: true);
            hasRotationFailed = false;
            Write([]);
        }
        catch (Exception fault) when (IsFault(fault))
        {
            if (!Interlocked.Exchange(ref hasRotationFailed, true))
                warn($"This file cannot be rotated and keeps growing: {fault.Message}");
        }
    }
}
