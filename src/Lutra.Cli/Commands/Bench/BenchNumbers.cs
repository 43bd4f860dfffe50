using System.CommandLine;
using System.Globalization;

namespace Lutra.Cli.Commands.Bench;

/// <summary>Numbers in the options and the output of the benchmarks.</summary>
internal static class BenchNumbers
{
    public static string Whole(long number) => number.ToString(CultureInfo.InvariantCulture);

    public static string Millis(long micros) => string.Create(CultureInfo.InvariantCulture, $"{micros / 1000.0:0.00} ms");

    public static Option<int> Number(string name, string help, int otherwise) => new(name) { Description = help, HelpName = "NUMBER", DefaultValueFactory = _ => otherwise };

    public static int InRange(ParseResult parsed, Option<int> option, int min, int max) => InRange(option, parsed.GetValue(option), min, max);

    /// <summary>Returns null if the option was not given.</summary>
    public static int? InRange(ParseResult parsed, Option<int?> option, int min, int max) => parsed.GetValue(option) is { } number ? InRange(option, number, min, max) : null;

    private static int InRange(Option option, int number, int min, int max) => number >= min && number <= max
        ? number
        : throw new LutraException(LutraError.InvalidArgument, $"{option.Name} is {number}, but must be from {min} to {max}.");
}
