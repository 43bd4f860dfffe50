namespace Lutra.Abstractions.Text;

/// <summary>Writes a user's text into a command line that a message advises.</summary>
internal static class ShellWord
{
    /// <summary>Control characters are escaped within <c>$'...'</c>, so that the result is printable and still means the text.</summary>
    public static string Quote(string text) => text.Any(char.IsControl)
        ? $"$'{PrintableText.Of(text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal))}'"
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    public static string QuoteIfNeeded(string text) =>
        text.Length > 0 && text.All(each => char.IsLetterOrDigit(each) || "-_./:,=@+%".Contains(each)) ? text : Quote(text);
}
