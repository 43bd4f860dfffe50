using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Secrets;

/// <summary>Base of the commands of <c>lutra secret</c>, none of which contacts a server.</summary>
internal abstract class SecretCommand : Command
{
    protected SecretCommand(string name, string description)
        : base(name, description) => SetAction(GuardAsync);

    /// <summary>For the commands that read a settings file.</summary>
    protected Option<DocumentFormat?> Format { get; } = new("--format")
    {
        Description = "The format of the file [default: by its name, or else by its content]",
    };

    public static Command Create() => new("secret", "Encrypts secrets before they reach the store")
    {
        new SecretKeygenCommand(),
        new SecretEncryptCommand(),
        new SecretDecryptCommand(),
        new SecretRotateCommand(),
    };

    protected static LutraException Usage(string message) => new(LutraError.InvalidArgument, message);

    protected static async Task<byte[]> ReadAsync(string path, CancellationToken cancellationToken)
    {
        await using var input = InputFile.Open(path);
        return await InputFile.ReadAllAsync(input, "The input", cancellationToken);
    }

    protected static string Normalize(string name) => SettingNames.Configuration(SettingNames.PathOfVariable(name));

    protected abstract Task RunAsync(ParseResult parsed, CancellationToken cancellationToken);

    private async Task<int> GuardAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(parsed, cancellationToken);
            return (int)ExitCode.Ok;
        }
        catch (LutraException refusal)
        {
            return (int)ErrorOutput.Report(refusal);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            ErrorOutput.Write(FileNames.Shorten(fault.Message));
            return (int)ExitCode.Error;
        }
    }
}
