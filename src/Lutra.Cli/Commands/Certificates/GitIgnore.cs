using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>Keeps a directory with new CAs out of git.</summary>
internal static class GitIgnore
{
    /// <summary>Keeps an existing file. In a directory that has other uses, such as that of a project, it names only the secrets.</summary>
    public static void Add(string folder)
    {
        var file = Path.Combine(folder, ".gitignore");
        if (File.Exists(file))
            return;
        var hasOtherUses = !Directory.EnumerateFileSystemEntries(folder).All(IsCredential);
        OutputFile.WriteText(file, hasOtherUses ? "*.key\n*root-password\nlutra.env\n" : "*\n", isSecret: false);
    }

    private static bool IsCredential(string path) => Path.GetExtension(path) is ".crt" or ".key"
        || Path.GetFileName(path) is "root-password" or "rotation"
        || Directory.Exists(Path.Combine(path, "credentials"));
}
