namespace Lutra.Cli.Tests.BadInput;

/// <summary>Runs one command line within this process, as the program does.</summary>
/// <param name="Output">The text that it wrote. Raw bytes, such as the bare value of <c>get</c>, are not captured.</param>
internal sealed record CommandRun(int Exit, string Output, string Errors)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>An exception that would end the program with a stack trace.</summary>
    public static async Task<CommandRun> OfAsync(string[] args)
    {
        // They stay open, because a thread that the command started may write after its end.
        var written = new StringWriter();
        var complained = new StringWriter();
        CommandConsole.Redirect(written, complained);
        try
        {
            var exit = await Task.Run(() => CommandLine.RunAsync(args)).WaitAsync(Patience);
            return new CommandRun(exit, written.ToString(), complained.ToString());
        }
        catch (Exception escaped)
        {
            throw new InvalidOperationException($"lutra {Show(args)}: {escaped}", escaped);
        }
    }

    public static string Show(IEnumerable<string> args) =>
        string.Join(' ', args.Select(word => word.Length > 60 ? $"{word[..60]}… ({word.Length} characters)" : $"'{word.ReplaceLineEndings("\\n")}'"));
}
