using System.CommandLine;
using System.Globalization;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>An option that takes a <see cref="Moment"/>. An alias that says "revision" or "time" takes only that.</summary>
internal sealed class MomentOption : Option<string?>
{
    public MomentOption(string name, string description, params string[] aliases)
        : base(name, aliases) => (Description, HelpName) = (description, "TIME|REVISION");

    public static MomentOption At() =>
        new("--at", $"The store as of this revision or time: {PointInTime.Examples} [default: the newest]", "--revision", "--time");

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(this) is not null;

    /// <summary>For reads. Warns of a time in the future.</summary>
    public Moment Of(ParseResult parsed)
    {
        var moment = AsTyped(parsed);
        if (moment.IsFuture)
            ErrorOutput.Warn($"{Name} is in the future ({moment.Time:u}), so it means the current state. Check the time zone.");
        return moment;
    }

    public Moment AsTyped(ParseResult parsed)
    {
        if (parsed.GetValue(this) is not { } text)
            return default;
        var spelling = parsed.GetResult(this)?.IdentifierToken?.Value ?? Name;
        var isNumber = long.TryParse(text, CultureInfo.InvariantCulture, out var number);
        var withNextWord = string.Join(' ', parsed.Tokens.Select(token => token.Value).SkipWhile(word => word != text).Take(2));
        if (withNextWord != text && PointInTime.Absolute().IsMatch(withNextWord))
            ErrorOutput.Note($"{spelling} takes one word. If both belong to the time, write {ShellWord.Quote(withNextWord)}.");

        // Scripts pass 0 to these aliases for "none".
        if (spelling.EndsWith("-revision", StringComparison.Ordinal))
            return isNumber ? new Moment(new Revision(number)) : throw MustBe("a whole number");
        return isNumber && spelling == "--time" ? throw MustBe("a time") : Moment.Parse(spelling, text);

        LutraException MustBe(string kind) => new(
            LutraError.InvalidArgument, $"{spelling} is {ShellWord.Quote(text)}, but must be {kind}. {Name} takes a time or a revision.");
    }
}
