namespace Lutra.Cli.Output;

/// <summary>File names in messages, shortened if they are very long.</summary>
internal static class FileNames
{
    private const int ShownMax = 200;

    public static string Show(string path) => path.Length <= ShownMax ? path : $"{path[..ShownMax]}… ({path.Length} characters)";

    /// <summary>Shortens a system message that contains the file name.</summary>
    public static string Shorten(string message) => message.Length <= 2 * ShownMax ? message : "the file name is too long.";
}
