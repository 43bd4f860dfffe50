namespace Lutra.Cli.Commands.Shell;

/// <summary>The messages of a shell. The prompt of a node and the client shell use different ones, which existing scripts expect.</summary>
/// <param name="Succeeded">After a write.</param>
/// <param name="ShowsKeys">Whether a read prints "key = value" or only the value.</param>
/// <param name="Goodbye">After "exit". Null: whoever started the shell prints a message.</param>
internal sealed record ShellWording(string Succeeded, string KeyNotFound, bool ShowsKeys, string UnknownCommand, string? Goodbye)
{
    public static readonly ShellWording Node = new("Success", "key not found in database", ShowsKeys: false, "Unknown command, type 'help' for assistance", null);

    public static readonly ShellWording Client = new(
        "OK", "key not found", ShowsKeys: true, "Unknown command. Available commands: get, put, delete, getall, status, exit (type 'help' for all)", "Goodbye!");
}
