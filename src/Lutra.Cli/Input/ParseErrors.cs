using System.CommandLine.Parsing;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>Rewords the parser's errors that name a .NET type.</summary>
internal static class ParseErrors
{
    public static string Explain(ParseError error)
    {
        var (name, type) = error.SymbolResult switch
        {
            OptionResult given => (given.Option.Name, given.Option.ValueType),
            ArgumentResult { Parent: OptionResult given } => (given.Option.Name, given.Option.ValueType),
            ArgumentResult given => (given.Argument.Name, given.Argument.ValueType),
            _ => ("", typeof(string)),
        };
        return error.Message.StartsWith("Cannot parse argument", StringComparison.Ordinal) && error.SymbolResult?.Tokens is [var word] && Expected(type) is { } expected
            ? $"{name} is '{ResultWriter.Text(word.Value)}', but must be {expected}."
            : error.Message;
    }

    private static string? Expected(Type type) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        { IsEnum: true } choices => $"one of {string.Join(", ", Enum.GetNames(choices)).ToLowerInvariant()}",
        var other => Type.GetTypeCode(other) switch
        {
            TypeCode.Int32 => $"a whole number up to {int.MaxValue}",
            TypeCode.Int64 => $"a whole number up to {long.MaxValue}",
            TypeCode.UInt32 => $"a whole number from 0 to {uint.MaxValue}",
            TypeCode.UInt64 => $"a whole number from 0 to {ulong.MaxValue}",
            TypeCode.Double => "a number",
            TypeCode.Boolean => "true or false",
            _ => null,
        },
    };
}
