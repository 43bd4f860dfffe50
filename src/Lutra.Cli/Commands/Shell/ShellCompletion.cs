using System.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Shell.Editing;

namespace Lutra.Cli.Commands.Shell;

/// <summary>Completes the word before the cursor: the first one to a command, others to keys or to arguments of the command.</summary>
internal sealed class ShellCompletion(Interpreter interpreter, ShellContext shell)
{
    private const int KeysMax = 200;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public Completion Complete(string line)
    {
        var (start, word, first) = LastWord(line);
        if (first is null)
            return new Completion(start, [.. interpreter.Names.Where(name => name.StartsWith(word, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal)]);
        if (interpreter.TakesKeys(first))
            return new Completion(start, Keys(word));
        return new Completion(start, [.. interpreter.ArgumentsOf(first).Where(each => each.StartsWith(word, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal)]);
    }

    private IReadOnlyList<string> Keys(string prefix)
    {
        try
        {
            using var limit = new CancellationTokenSource(Patience);
            var range = new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), KeysMax, KeysOnly: true);
            var found = shell.Client.RangeAsync(range, new ReadOptions(Consistency.Local), limit.Token).AsTask().GetAwaiter().GetResult();
            return [.. found.KeyValues.Where(each => System.Text.Unicode.Utf8.IsValid(each.Key.Span)).Select(each => Quoted(Encoding.UTF8.GetString(each.Key.Span)))];
        }
        catch (Exception fault) when (fault is LutraException or OperationCanceledException)
        {
            return [];
        }
    }

    /// <summary>Quotes a word if it needs quotes.</summary>
    internal static string Quoted(string word)
    {
        if (word.Length > 0 && !word.Any(char.IsWhiteSpace) && word[0] is not ('"' or '\'' or '#'))
            return word;
        return $"\"{word.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
    }

    /// <summary>
    /// Returns the position and text of the last word, which may be empty, and the first word of the line unless they are the same.
    /// </summary>
    private static (int Start, string Word, string? First) LastWord(string line)
    {
        string? first = null;
        for (var word = WordSplitter.Next(line, 0); word is { } found; word = WordSplitter.Next(line, found.End))
        {
            if (found.End == line.Length)
                return (found.Start, found.Text, first);
            first ??= found.Text;
        }

        return (line.Length, "", first);
    }
}
