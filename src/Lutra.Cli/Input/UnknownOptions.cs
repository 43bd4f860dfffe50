using System.CommandLine;
using System.CommandLine.Parsing;

namespace Lutra.Cli.Input;

/// <summary>
/// Finds mistyped options. The parser takes an unknown word with a leading dash for a key or value. Words after <c>--</c>, a single
/// <c>-</c> and numbers such as <c>-5</c> are allowed.
/// </summary>
internal static class UnknownOptions
{
    /// <summary>
    /// Finds a switch with a value other than true or false, which the parser would accept. Returns null if there is none.
    /// </summary>
    public static string? FindFlag(IEnumerable<string> args, ParseResult parsed)
    {
        var flags = parsed.CommandResult.Command.Options.Where(option => option.ValueType == typeof(bool) || option.ValueType == typeof(bool?))
            .SelectMany(option => option.Aliases.Prepend(option.Name)).ToHashSet(StringComparer.Ordinal);
        return args.TakeWhile(word => word != "--").FirstOrDefault(word =>
            word.AsSpan().IndexOfAny('=', ':') is > 0 and var end && flags.Contains(word[..end]) && !bool.TryParse(word.AsSpan(end + 1), out _));
    }

    /// <summary>Finds an option that took the next option for its value, as it does after an empty shell variable.</summary>
    public static (string Option, string Next)? FindWithoutValue(string[] args, ParseResult parsed)
    {
        var (command, words) = (parsed.CommandResult.Command, args.TakeWhile(word => word != "--").ToArray());
        foreach (var (word, next) in words.Zip(words.Skip(1).Select(next => next.Split('=')[0])))
        {
            var isOption = next == "--help" || command.FindOption(next) is not null;
            if (isOption && command.FindOption(word) is { Arity.MinimumNumberOfValues: > 0 })
                return (word, next);
        }

        return null;
    }

    /// <summary>Returns the first unknown option, or null.</summary>
    public static string? Find(ParseResult parsed)
    {
        // The hidden completion command receives any words.
        if (parsed.CommandResult.Command.Hidden)
            return null;
        var meant = parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var token in parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens))
        {
            if (IsOption(token.Value) && !meant.Contains(token))
                return token.Value;
        }

        return parsed.Errors.Count > 0 && meant.Count == 0 ? parsed.UnmatchedTokens.FirstOrDefault(IsOption) : null;
    }

    public static bool IsOption(string word) => word is ['-', not (>= '0' and <= '9'), ..] and not "--";
}
