using Lutra.Abstractions.Text;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;
using Spectre.Console;

namespace Lutra.Cli.Output;

/// <summary>Writes errors and hints to standard error, with colours on a terminal and with priorities in the journal.</summary>
internal static class ErrorOutput
{
    public static readonly IAnsiConsole Styled = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(StandardStreams.RawError) });

    public static void Write(string message)
    {
        if (Console.IsErrorRedirected)
            Console.Error.WriteLine(JournalStream.Error.WithPriority(LogLevel.Error, $"Error: {message}"));
        else
            Styled.MarkupLineInterpolated($"[red]Error:[/] {PrintableText.Of(message, keepsLines: true)}");
    }

    public static void Warn(string message) => WriteGrey(LogLevel.Warning, $"Warning: {message}");

    /// <summary>Writes a milder warning.</summary>
    public static void Note(string message) => WriteGrey(LogLevel.Warning, $"Note: {message}");

    public static void Hint(string message) => WriteGrey(LogLevel.Information, message);

    /// <summary>Writes that work which is being retried keeps failing, or works again.</summary>
    public static void Show(LutraFailureReport report)
    {
        if (report.Cause is null)
            Hint(report.Message);
        else
            Note(report.Message);
    }

    /// <summary>Writes the error and returns its exit code.</summary>
    public static ExitCode Report(LutraException refusal)
    {
        Write(refusal.Error == LutraError.UserRequired ? $"{refusal.Message} Add --user NAME:PASSWORD." : refusal.Message);
        if (refusal.Error is LutraError.NoSpace or LutraError.Corrupt)
            Hint("See: lutra doctor, and lutra alarm --help");
        if (refusal.Error == LutraError.QuotaExceeded)
            Hint("See: lutra du");
        return ExitCodeOf(refusal);
    }

    /// <inheritdoc cref="Report(LutraException)"/>
    public static ExitCode Report(StandardOutputException failure)
    {
        if (!failure.ReaderHasGone)
            Write(failure.Message);
        return ExitCode.Error;
    }

    public static ExitCode ExitCodeOf(LutraException refusal) => refusal.Error switch
    {
        LutraError.InvalidArgument or LutraError.TooLarge => ExitCode.Usage,
        LutraError.KeyNotFound or LutraError.LeaseNotFound or LutraError.MemberNotFound or LutraError.UserNotFound or LutraError.RoleNotFound => ExitCode.NotFound,
        LutraError.Unavailable or LutraError.Overloaded or LutraError.NoSpace or LutraError.Corrupt or LutraError.Stopped => ExitCode.Unavailable,
        LutraError.ReadOnly => ExitCode.Unavailable,
        LutraError.Denied or LutraError.UserRequired or LutraError.InvalidToken or LutraError.LoginFailed or LutraError.AuthRevisionOld => ExitCode.Denied,
        LutraError.OutcomeUnknown => ExitCode.UnknownOutcome,
        _ => ExitCode.Error,
    };

    private static void WriteGrey(LogLevel level, string message)
    {
        if (Console.IsErrorRedirected)
            Console.Error.WriteLine(JournalStream.Error.WithPriority(level, message));
        else
            Styled.MarkupLineInterpolated($"[grey]{PrintableText.Of(message, keepsLines: true)}[/]");
    }
}
