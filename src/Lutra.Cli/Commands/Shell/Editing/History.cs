namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>
/// The lines entered before. Each is appended to a file that only the user can read, unless it may contain a password: a masked line would
/// be replayed with its asterisks. If the file cannot be used, the history ends with the session.
/// </summary>
internal sealed class History
{
    public const int LinesMax = 1000;

    /// <summary>Longer lines are not kept; they are pasted data.</summary>
    public const int LineLengthMax = 4096;

    private const long FileBytesMax = 2L * LinesMax * LineLengthMax;

    private string? path;
    private readonly List<string> lines = [];

    /// <param name="path">Null: the history ends with the session.</param>
    public History(string? path)
    {
        this.path = path;
        if (path is null)
            return;
        try
        {
            if (!File.Exists(path) || new FileInfo(path).Length > FileBytesMax)
                return;
            var kept = File.ReadLines(path).Where(line => line.Length is > 0 and <= LineLengthMax).ToArray();
            var harmless = Array.FindAll(kept, line => !PasswordLines.MayHavePassword(line));
            lines.AddRange(harmless.TakeLast(LinesMax));

            // Releases before 0.10.0 saved passwords too.
            if (kept.Length > 2 * LinesMax || harmless.Length < kept.Length)
                Write(lines, FileMode.Create);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            this.path = null;
        }
    }

    public IReadOnlyList<string> Lines => lines;

    /// <summary>
    /// LUTRA_HISTORY, or <c>lutra/history</c> in the user's local data folder. Null if the variable is empty or there is no such folder.
    /// </summary>
    public static string? DefaultPath()
    {
        if (Environment.GetEnvironmentVariable("LUTRA_HISTORY") is { } chosen)
            return chosen.Length == 0 ? null : chosen;
        var folder = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return folder.Length == 0 ? null : Path.Combine(folder, "lutra", "history");
    }

    /// <summary>Adds a line, unless it repeats the last one, is too long, or contains control characters.</summary>
    public void Add(string line)
    {
        if (line.Length is 0 or > LineLengthMax || line.Any(char.IsControl) || (lines.Count > 0 && lines[^1] == line))
            return;
        lines.Add(line);
        if (lines.Count > LinesMax)
            lines.RemoveAt(0);
        if (!PasswordLines.MayHavePassword(line))
            Write([line], FileMode.Append);
    }

    private void Write(IReadOnlyList<string> written, FileMode mode)
    {
        if (path is null)
            return;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            var open = new FileStreamOptions { Mode = mode, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
                open.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var file = new StreamWriter(path, open);
            foreach (var line in written)
                file.WriteLine(line);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The history is optional: the session continues without it.
            path = null;
        }
    }
}
