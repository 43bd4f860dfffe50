using System.ComponentModel;

namespace Lutra.Cli.Supervision;

/// <summary>A command line whose program was found with this process's own PATH, before anything was read from the store.</summary>
/// <param name="Words">The arguments, beginning with the program's name as it was given.</param>
internal sealed record Executable(string File, string[] Words)
{
    /// <summary>ENOENT, and ERROR_FILE_NOT_FOUND on Windows.</summary>
    public const int NotFound = 2;

    private const int PermissionDenied = 13;
    private const int MayExecute = 1;

    /// <exception cref="Win32Exception">There is no such program, or it may not be executed.</exception>
    public static Executable Find(string[] words)
    {
        var name = words[0];
        var folders = Path.GetFileName(name) != name
            ? [""]
            : (Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin:/bin").Split(Path.PathSeparator);
        string[] extensions = OperatingSystem.IsWindows() ? [".com", ".exe", ".bat", ".cmd", ""] : [""];
        var error = NotFound;
        foreach (var file in folders.SelectMany(folder => extensions.Select(extension => Path.Combine(folder, name + extension))))
        {
            if (OperatingSystem.IsWindows() ? System.IO.File.Exists(file) : Libc.Access(file, MayExecute) == 0 && !Directory.Exists(file))
                return new Executable(file, words);
            if (!OperatingSystem.IsWindows() && Path.Exists(file))
                error = PermissionDenied;
        }

        throw new Win32Exception(error);
    }
}
