using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Help;

/// <summary>Replaces the parser's help by our own pages.</summary>
internal sealed class HelpAction : SynchronousCommandLineAction
{
    private const int WidthWhereUnknown = 80;
    private const int WidthMin = 60;
    private const int WidthMax = 110;

    public static void Install(RootCommand root)
    {
        foreach (var help in root.Options.OfType<HelpOption>())
        {
            help.Description = "Show help";
            help.Action = new HelpAction();
        }
    }

    /// <summary>Help works even if required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        Show(parseResult.CommandResult.Command, Console.Out);
        return (int)ExitCode.Ok;
    }

    public static void Show(Command command, TextWriter output)
    {
        var width = Console.IsOutputRedirected ? WidthWhereUnknown : Math.Clamp(Console.WindowWidth, WidthMin, WidthMax);
        foreach (var line in command is RootCommand root ? RootPage.Lines(root, width) : CommandPage.Lines(command, width))
            output.WriteLine(line);
    }
}
