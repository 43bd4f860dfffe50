namespace Lutra.Storage.Files;

/// <summary>Keeps private keys and data out of git.</summary>
internal static class GitIgnore
{
    public const string Name = ".gitignore", Everything = "*";

    /// <summary>Adds the patterns that the directory's <c>.gitignore</c> lacks.</summary>
    public static void Add(string folder, params string[] patterns)
    {
        var file = Path.Combine(folder, Name);
        var text = File.Exists(file) ? File.ReadAllText(file) : "";
        var lines = text.Split('\n', StringSplitOptions.TrimEntries);
        if (lines.Where(line => line.Length > 0).SequenceEqual([Everything]) || patterns.Except(lines).ToArray() is not [_, ..] missing)
            return;
        File.AppendAllText(file, $"{(text is "" or [.., '\n'] ? "" : "\n")}{string.Join('\n', missing)}\n");
    }

    /// <summary>Creates a data directory, all of which is ignored. One that exists may have other uses, and gets the pattern.</summary>
    public static void CreateDataFolder(string folder, string pattern)
    {
        var isNew = !Directory.Exists(folder);
        OsFolders.Create(folder);
        try
        {
            Add(folder, isNew ? Everything : pattern);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // A node must also start on a full disk.
        }
    }
}
