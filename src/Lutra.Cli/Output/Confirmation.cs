using Spectre.Console;

namespace Lutra.Cli.Output;

internal static class Confirmation
{
    /// <summary>Asks a question on the terminal. Without one it says that --yes is needed, and returns false.</summary>
    public static async Task<bool> AskAsync(string question, CancellationToken cancellationToken)
    {
        if (!Console.IsInputRedirected && !Console.IsOutputRedirected)
            return await new ConfirmationPrompt(question) { DefaultValue = false }.ShowAsync(ResultWriter.Styled, cancellationToken);
        ErrorOutput.Write("Nothing was changed. Confirm with --yes, because this is not a terminal.");
        return false;
    }
}
