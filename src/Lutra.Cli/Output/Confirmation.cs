using System.CommandLine;
using Spectre.Console;

namespace Lutra.Cli.Output;

/// <summary><c>--dry-run</c>, <c>--yes</c> and the question that it answers.</summary>
/// <param name="preview">What a dry run does.</param>
/// <param name="consent">Describes <c>--yes</c>.</param>
internal sealed class Confirmation(string preview, string consent = "Do not ask for confirmation")
{
    public const string NeverAsks = "Not needed, because this command never asks";

    private readonly Part dryRun = new("--dry-run") { Description = $"{preview}, and change nothing" };
    private readonly Part yes = new("--yes", "-y") { Description = consent };

    /// <summary>Asks a question on the terminal. Without one it says that --yes is needed, and returns false.</summary>
    public static async Task<bool> AskAsync(string question, CancellationToken cancellationToken)
    {
        var prompt = new TextPrompt<string>($"{Markup.Escape(ResultWriter.Text(question))} [blue][[y/n]][/]")
            .DefaultValue("n").Validate(answer => MeaningOf(answer) is not null, "Answer yes or no.");
        if (!Console.IsInputRedirected && !Console.IsOutputRedirected)
            return MeaningOf(await prompt.ShowAsync(ResultWriter.Styled, cancellationToken)) is true;
        ErrorOutput.Write($"{question} Confirm with --yes, because this is not a terminal. Nothing was changed.");
        return false;
    }

    public void AddTo(Command command)
    {
        command.Add(dryRun);
        command.Add(yes);
    }

    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(dryRun);

    /// <summary>A dry run overrides <c>--yes</c>.</summary>
    public bool IsGiven(ParseResult parsed) => parsed.GetValue(yes) && !IsDryRun(parsed);

    public async Task<bool> GetAsync(ParseResult parsed, string question, CancellationToken cancellationToken) =>
        IsGiven(parsed) || await AskAsync(question, cancellationToken);

    private static bool? MeaningOf(string answer) => answer.Trim().ToLowerInvariant() switch
    {
        "y" or "yes" => true,
        "n" or "no" => false,
        _ => null,
    };

    // By this type a test tells these options from those that a command declares itself.
    private sealed class Part(string name, params string[] aliases) : Option<bool>(name, aliases);
}
