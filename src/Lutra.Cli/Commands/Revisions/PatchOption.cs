using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Asks history and diff for the whole difference of every value.</summary>
internal sealed class PatchOption : Option<bool>
{
    public PatchOption()
        : base("--patch", "-p") => Description = "Show all changed lines of every value, also in a pipe";

    /// <summary>Changed lines are part of the table format, so this option selects it.</summary>
    public ResultWriter WriterOf(ParseResult parsed, ResultWriter usual) => !parsed.GetValue(this) ? usual
        : parsed.GetValue<OutputFormat>("--output") is OutputFormat.Auto or OutputFormat.Table ? new ResultWriter(OutputFormat.Table)
        : throw new UsageException("--patch cannot be combined with plain or JSON output, which have the whole values.");

    /// <summary>The limits apply without this option.</summary>
    public DiffView? ViewOf(ParseResult parsed, int lines, int keysInDetail) =>
        parsed.GetValue(this) ? DiffView.Whole() : DiffView.OnTerminal(lines, Name, keysInDetail);
}
