using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Client;

namespace Lutra.Cli.Client;

/// <summary>The user of a command: <c>--user</c>, <c>--token-file</c> or their variables. Prompts for a missing password.</summary>
internal sealed class ClientUserFlag
{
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

    private ClientCredentials? known;

    public void AddTo(Command command)
    {
        command.Add(user);
        command.Add(tokenFile);
    }

    public void RemoveFrom(Command command) => command.Options.Remove(user);

    public string? TextOf(ParseResult parsed) => Choose(parsed, parsed.GetValue(user)).Login;

    /// <summary>Returns null if no user was given. A command may connect to several servers, but asks for the password once.</summary>
    /// <param name="login">The value of <c>--user</c>.</param>
    public ClientCredentials? Of(ParseResult parsed, string? login)
    {
        var (said, file) = Choose(parsed, login);
        if (file is not null)
        {
            known ??= ClientCredentials.FromTokenFile(file);
            known.TokenFile!.Read(); // Fails before the command waits for input.
            return known;
        }

        if (said is null)
            return null;
        if (known is null)
        {
            var (name, password) = PasswordInput.Of(said, "Password of");
            known = new ClientCredentials(name, password);
        }

        return known;
    }

    /// <summary>The user or the token file. An option overrides both variables.</summary>
    /// <param name="login">The value of <c>--user</c>.</param>
    private (string? Login, string? TokenFile) Choose(ParseResult parsed, string? login)
    {
        var file = parsed.GetValue(tokenFile);
        if (login is null && file is null)
            (login, file) = (Variable("LUTRA_USER"), Variable("LUTRA_TOKEN_FILE"));
        if (login is not null && file is not null)
            throw new LutraException(LutraError.InvalidArgument, "Specify either --user (LUTRA_USER) or --token-file (LUTRA_TOKEN_FILE).");
        return file is "" ? throw new LutraException(LutraError.InvalidArgument, "--token-file is empty.") : (login, file);
    }

    // An empty variable counts as unset; an empty option is an error.
    // A variable that is filled from a file ends with its line break, which the node ignores in the same file.
    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name)?.TrimEnd('\r', '\n') is { Length: > 0 } set ? set : null;
}
