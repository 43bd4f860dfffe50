using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>Rewords the parser's errors about values, which would name a .NET type.</summary>
internal static class ParseErrors
{
    public static string Explain(ParseError error)
    {
        (Symbol? Symbol, Type Type) target = error.SymbolResult switch
        {
            OptionResult given => (given.Option, given.Option.ValueType),
            ArgumentResult { Parent: OptionResult given } => (given.Option, given.Option.ValueType),
            ArgumentResult given => (given.Argument, given.Argument.ValueType),
            _ => (null, typeof(string)),
        };
        var isAboutValue = error.Message.StartsWith("Cannot parse argument", StringComparison.Ordinal)
            || error.Message.Contains("Must be one of", StringComparison.Ordinal);
        if (!isAboutValue || target.Symbol is not { } symbol || error.SymbolResult?.Tokens is not [var word])
            return error.Message;
        var type = Nullable.GetUnderlyingType(target.Type) ?? target.Type;
        var names = type.IsEnum ? Enum.GetNames(type) : symbol.GetCompletions(CompletionContext.Empty).Select(each => each.Label);
        string[] choices = [.. names.Select(name => name.ToLowerInvariant())];
        var advice = Spelling.Nearest(word.Value, choices) is { } meant ? $" Did you mean {meant}?" : "";
        return (choices.Length > 0 ? $"one of {string.Join(", ", choices)}" : Expected(type)) is { } expected
            ? $"{symbol.Name} is '{ResultWriter.Text(word.Value)}', but must be {expected}.{advice}"
            : error.Message;
    }

    private static string? Expected(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Int32 => $"a whole number up to {int.MaxValue}",
        TypeCode.Int64 => $"a whole number up to {long.MaxValue}",
        TypeCode.UInt32 => $"a whole number from 0 to {uint.MaxValue}",
        TypeCode.UInt64 => $"a whole number from 0 to {ulong.MaxValue}",
        TypeCode.Double => "a number",
        _ => null,
    };
}
