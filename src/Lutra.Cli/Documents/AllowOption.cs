using System.CommandLine;
using Lutra.Settings.Review;

namespace Lutra.Cli.Documents;

/// <summary>Lets a change pass although its review has found mistakes of the named kinds.</summary>
internal sealed class AllowOption : Option<string[]>
{
    public AllowOption()
        : base("--allow")
    {
        Description = $"Write despite mistakes of these kinds, separated by commas: {string.Join(", ", MistakeNames.All)}";
        HelpName = "KINDS";
    }

    /// <summary>Completes the message of a refusal.</summary>
    public static string Advice(SettingsMistakes kinds) => $"add: --allow {MistakeNames.Of(kinds)}";

    public SettingsMistakes Of(ParseResult parsed) =>
        MistakeNames.Parse(parsed.GetValue(this) is [_, ..] all ? string.Join(',', all) : null);
}
