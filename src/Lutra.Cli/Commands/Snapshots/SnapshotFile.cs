using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Keyspace.Snapshots;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>A snapshot file. A link is resolved, so that writing does not replace it.</summary>
internal sealed class SnapshotFile
{
    private readonly OsFiles folder;
    private readonly string name;

    /// <exception cref="LutraException">The path is not a file, or its folder does not exist.</exception>
    public SnapshotFile(string path)
    {
        Path = path;
        var full = System.IO.Path.GetFullPath(path.Length > 0 ? OutputFile.ResolveLink(path) : throw Refused("The file name is empty."));
        var parent = System.IO.Path.GetDirectoryName(full);
        name = System.IO.Path.GetFileName(full);
        if (parent is null || name.Length == 0 || Directory.Exists(full))
            throw Refused($"{path} is a directory. Specify a file.");
        if (!Directory.Exists(parent))
            throw Refused($"The directory {parent} does not exist. Create it, or specify another path.");
        folder = new OsFiles(parent);
    }

    public string Path { get; }

    public bool Exists => folder.Exists(name);

    public IFile Open()
    {
        if (!Exists)
            throw Refused($"The file {Path} does not exist.");
        return folder.Open(name, writable: false);
    }

    /// <summary>Creates or replaces the file with what <paramref name="write"/> writes, once that has been verified.</summary>
    public async Task<SnapshotReader> SaveAsync(Func<IFile, Task> write)
    {
        using var replacement = OutputFile.Begin(Path);
        await write(replacement.File);
        var read = TransferProgress.Show("check", moved => ReadWhole(replacement.File, moved));
        OutputFile.Commit(replacement, Path);
        return read;
    }

    /// <summary>Reads a whole snapshot and verifies its checksums.</summary>
    public static SnapshotReader ReadWhole(IFile file, Action<double> progress)
    {
        const long stepBytes = 1 << 20;
        var reader = new SnapshotReader(file);
        for (var toldBytes = 0L; reader.Next();)
        {
            if (reader.PositionBytes - toldBytes < stepBytes)
                continue;
            toldBytes = reader.PositionBytes;
            progress((double)reader.PositionBytes / reader.LengthBytes);
        }
        progress(1);
        return reader;
    }

    public static JsonObject Json(string path, SnapshotReader read) => new()
    {
        ["file"] = path,
        ["format"] = SnapshotHeader.FormatVersion,
        ["cluster"] = read.Header.Cluster.ToString(),
        ["revision"] = read.Header.Revision.Value,
        ["index"] = read.Header.Position.Index.Value,
        ["term"] = read.Header.Position.Term.Value,
        ["created"] = Created(read.Header),
        ["last_write"] = SnapshotRecency.LastWrite(read.LogTimeMillis, read.Header.CreatedMillis),
        ["keys"] = read.KeyCount,
        ["leases"] = read.LeaseCount,
        ["sessions"] = 0,
        ["bytes"] = read.LengthBytes,
        ["sha256"] = Hash(read),
        ["members"] = new JsonArray([.. read.Configuration.Members.Select(member => (JsonNode)$"{member.Label}={member.ClientAddress}")]),
    };

    public static string Hash(SnapshotReader read) => Convert.ToHexStringLower(read.Sha256.AsSpan());

    // A time outside of the calendar is shown as a number.
    public static string Created(SnapshotHeader header) =>
        header.CreatedMillis is >= 0 and <= 253_402_300_799_999
            ? DateTimeOffset.FromUnixTimeMilliseconds(header.CreatedMillis).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
            : header.CreatedMillis.ToString(CultureInfo.InvariantCulture);

    public static string Size(long bytes) => bytes switch
    {
        < 10 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes"),
        < 10 * 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024} KiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024 / 1024} MiB"),
    };

    private static LutraException Refused(string message) => new(LutraError.InvalidArgument, message);
}
