namespace Lutra.Cli.Tests;

internal static class Arguments
{
    /// <summary>Splits a command line at its spaces, except those in the path of the user's temporary directory.</summary>
    public static string[] Of(string line)
    {
        const string Placeholder = "\0";
        var temporary = Path.GetTempPath();
        var words = line.Replace(temporary, Placeholder, StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return [.. words.Select(word => word.Replace(Placeholder, temporary, StringComparison.Ordinal))];
    }
}
