using System.IO.Compression;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>
/// A snapshot that a command reads. Its parts are not read in order, so standard input (<c>-</c>), pipes and files compressed with gzip are
/// first copied to a temporary file.
/// </summary>
internal sealed class SnapshotInput : IDisposable
{
    private readonly DirectoryInfo? temporary;

    /// <exception cref="LutraException">The file cannot be read.</exception>
    /// <exception cref="DiskException">It is not a snapshot.</exception>
    public SnapshotInput(string path)
    {
        Path = path;
        if (path != "-" && !OutputFile.IsStream(path) && StartOf(path) is var start && !InputFile.IsGzip(start))
        {
            CheckKind(start, path);
            return;
        }

        temporary = CreateTemporary(path);
        Path = System.IO.Path.Combine(temporary.FullName, "snapshot");
        try
        {
            using var input = path == "-" ? StandardInput.OpenRest() : File.OpenRead(path);
            using var output = File.Create(Path);
            Unpack(input, output);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            Dispose();
            throw new LutraException(LutraError.InvalidArgument, $"{FileNames.Show(path)} cannot be unpacked: {FileNames.Shorten(fault.Message)}", fault);
        }

        try
        {
            CheckKind(StartOf(Path), path);
        }
        catch (DiskException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The file to read, which may be a temporary one.</summary>
    public string Path { get; }

    public void Dispose() => temporary?.Delete(recursive: true);

    private static DirectoryInfo CreateTemporary(string path)
    {
        try
        {
            return Directory.CreateTempSubdirectory("lutra-snapshot-");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"{FileNames.Show(path)} must first be copied to {FileNames.Show(System.IO.Path.GetTempPath())}, which cannot be written. "
                + $"Set {(OperatingSystem.IsWindows() ? "TMP" : "TMPDIR")} to a writable directory.",
                fault);
        }
    }

    private static byte[] StartOf(string path)
    {
        using var opened = new SnapshotFile(path).Open();
        var start = new byte[FileKind.DetectionBytes];
        return start[..opened.Read(start, 0)];
    }

    private static void CheckKind(byte[] start, string path)
    {
        if (FileKind.FindOtherThanSnapshot(start) is { } other)
            throw new DiskException(FileNames.Show(path), "read", $"it is {other.TrimEnd('.')}");
    }

    private static void Unpack(Stream input, Stream output)
    {
        var start = new byte[2];
        var count = input.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        using var whole = new PrefixedStream(start.AsMemory(0, count), input);
        using var content = InputFile.IsGzip(start) ? new GZipStream(whole, CompressionMode.Decompress) : (Stream)whole;
        content.CopyTo(output);
    }
}
