using System.CommandLine;

namespace Lutra.Cli.Documents;

/// <summary>Whether a preview has values. Output that is not a terminal often goes to the log of a CI job, which many can read.</summary>
internal sealed class ShowValuesOption : Option<bool>
{
    public ShowValuesOption()
        : base("--show-values") => Description = "Include values in the preview [default: only on a terminal]";

    public bool Of(ParseResult parsed) => parsed.GetResult(this) is { Implicit: false }
        ? parsed.GetValue(this)
        : !Console.IsOutputRedirected && !Console.IsErrorRedirected;

    /// <summary>Whoever asks for the values gets them without masks.</summary>
    public bool Masks(ParseResult parsed) => !parsed.GetValue(this);
}
