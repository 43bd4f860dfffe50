using System.Text;
using Lutra.Client;

namespace Lutra.Cli.Input;

/// <summary>Reads a password from the terminal without echo, or a line from a pipe.</summary>
internal static class PasswordInput
{
    /// <summary>Parses <c>name:password</c> and asks for the password if it is missing.</summary>
    /// <param name="prompt">The text before the name.</param>
    public static (string Name, string Password) Of(string text, string prompt)
    {
        var (name, password) = ClientCredentials.Parse(text);
        if (name.Length == 0)
            throw new LutraException(LutraError.InvalidArgument, $"'{text}' has no user name. Use the form name:password.");
        return (name, password is null ? Read($"{prompt} {name}: ") : Checked(password));
    }

    /// <summary>Reads a line from the terminal without echo.</summary>
    public static string Prompt(string prompt)
    {
        Console.Error.Write(prompt);
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace && typed.Length > 0)
                typed.Length--;
            else if (!char.IsControl(key.KeyChar))
                typed.Append(key.KeyChar);
        }

        Console.Error.WriteLine();
        return typed.ToString();
    }

    private static string Read(string prompt) => Checked(Console.IsInputRedirected ? StandardInput.ReadPassword() : Prompt(prompt));

    private static string Checked(string? password) => password is { Length: > 0 } given
        ? given
        : throw new LutraException(LutraError.InvalidArgument, "The password is missing. Write name:password, enter it at the prompt, or pipe it in as a line.");
}
