using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Client;
using Lutra.Client.Tokens;

namespace Lutra.Cli.Client;

/// <summary>The user of a command: <c>--user</c>, a source of tokens, or their variables. Prompts for a missing password.</summary>
internal sealed class ClientUserFlag
{
    public const string UserVariable = "LUTRA_USER";

    private readonly Option<string?> user = new("--user")
    {
        Description = "The user, if authentication is on. Prompts for a missing password [LUTRA_USER]",
        HelpName = "NAME[:PASSWORD]",
    };

    private readonly Option<string?> tokenFile = new("--token-file")
    {
        Description = "A file with the token of a workload, instead of --user [LUTRA_TOKEN_FILE]",
        HelpName = "FILE",
    };

    private readonly Option<string?> tokenCommand = new("--token-command")
    {
        Description = "A shell command that prints a token, and runs again before it expires [LUTRA_TOKEN_COMMAND]",
        HelpName = "COMMAND",
    };

    private ClientCredentials? known;

    /// <summary>The source of tokens that <see cref="Of"/> has found, if any.</summary>
    public TokenSource? Tokens => known?.Tokens;

    public void AddTo(Command command)
    {
        command.Add(user);
        command.Add(tokenFile);
        command.Add(tokenCommand);
    }

    public string? TextOf(ParseResult parsed) => Choose(parsed, parsed.GetValue(user)).Login;

    /// <summary>Whether logging in would ask for a password, or run a command that could.</summary>
    public bool MayPrompt(ParseResult parsed, string? login) =>
        Choose(parsed, login) is var chosen && (chosen.TokenCommand is not null || chosen.Login?.Contains(':') is false);

    /// <summary>Returns null if no user was given. A command may connect to several servers, but asks for the password once.</summary>
    /// <param name="login">The value of <c>--user</c>.</param>
    public ClientCredentials? Of(ParseResult parsed, string? login)
    {
        var (said, file, command) = Choose(parsed, login);
        if (file is not null)
            return known ??= ClientCredentials.FromTokenFile(file);
        if (command is not null)
            return known ??= ClientCredentials.From(new TokenProcess(command).AsSource());
        if (said is null)
            return null;
        if (known is null)
        {
            var (name, password) = PasswordInput.Of(said, "Password of");
            known = new ClientCredentials(name, password);
        }

        return known;
    }

    /// <summary>At most one of the three is set. An option overrides all variables.</summary>
    /// <param name="login">The value of <c>--user</c>.</param>
    private (string? Login, string? TokenFile, string? TokenCommand) Choose(ParseResult parsed, string? login)
    {
        var (file, command) = (parsed.GetValue(tokenFile), parsed.GetValue(tokenCommand));
        if (login is null && file is null && command is null)
            (login, file, command) = (Variable(UserVariable), Variable("LUTRA_TOKEN_FILE"), Variable(TokenProcess.Variable));
        if (new[] { login, file, command }.Count(given => given is not null) > 1)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                "Specify either --user (LUTRA_USER), --token-file (LUTRA_TOKEN_FILE) or --token-command (LUTRA_TOKEN_COMMAND).");
        }

        if (file is "" || command is "")
            throw new LutraException(LutraError.InvalidArgument, $"{(file is "" ? tokenFile : tokenCommand).Name} is empty.");
        return (login, file, command);
    }

    // An empty variable counts as unset; an empty option is an error.
    // A variable that is filled from a file ends with its line break, which the node ignores in the same file.
    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name)?.TrimEnd('\r', '\n') is { Length: > 0 } set ? set : null;
}
