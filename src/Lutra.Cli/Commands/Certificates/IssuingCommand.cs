using System.CommandLine;
using System.Security.Cryptography;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>Base of the commands that keep CAs in a directory and issue certificates with them.</summary>
internal abstract class IssuingCommand : Command
{
    private const int DaysMax = 100 * 366;

    private readonly Option<string> folder = new("--dir") { Description = "The directory for the files", HelpName = "DIR" };

    private readonly Option<int?> days = new("--days")
    {
        Description = "Days until the certificates expire. The CAs expire after ten years "
            + $"[default: as before, or {Issuer.DefaultDays}]",
    };

    protected IssuingCommand(string name, string description, string defaultFolder)
        : base(name, description)
    {
        folder.DefaultValueFactory = _ => defaultFolder;
        Add(folder);
        Add(days);
        SetAction((ParseResult parsed) => (int)Run(parsed));
    }

    protected Option<int?> Days => days;

    /// <exception cref="UsageException">The command line is invalid. Nothing was written.</exception>
    protected abstract void Write(ParseResult parsed, string directory, Issuer issuer);

    private ExitCode Run(ParseResult parsed)
    {
        var directory = parsed.GetRequiredValue(folder);
        var validity = parsed.GetValue(days);
        if (validity is < 1 or > DaysMax)
            throw new UsageException($"--days is {validity}, but must be from 1 to {DaysMax}.");
        if (directory.Length == 0 || directory.Contains('\0'))
            throw new UsageException($"--dir is '{directory}', which is not a valid directory name.");
        try
        {
            var now = DateTimeOffset.UtcNow;
            TimeSpan? period = validity is { } given ? TimeSpan.FromDays(given) : null;
            Write(parsed, directory, new Issuer(new Authorities(directory, now), now, period));
            return ExitCode.Ok;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or CryptographicException)
        {
            ErrorOutput.Write(fault.Message);
            return ExitCode.Error;
        }
    }
}
