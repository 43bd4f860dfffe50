using Lutra.Abstractions.Text;

namespace Lutra.Cli.Input;

/// <summary>
/// Standard input, shared by everything in this process that reads from it: a piped password is its first line, and a value or a file the
/// rest.
/// </summary>
internal static class StandardInput
{
    private static PipedInput input = new(Stream.Null, "");

    /// <summary>Set while a command runs at a prompt, whose further commands it must not take for a value, a file or a password.</summary>
    public static bool IsReserved { get; set; }

    public static TextInput Lines => Unreserved.Lines;

    private static PipedInput Unreserved => IsReserved
        ? throw new LutraException(
            LutraError.InvalidArgument, "At the prompt, a command cannot read standard input. Give the value or the file as an argument.")
        : input;

    /// <summary>Opens the input, and makes the console read a redirected one through <see cref="Lines"/>.</summary>
    public static void Install()
    {
        input = new PipedInput(Console.OpenStandardInput(), "standard input");
        if (Console.IsInputRedirected)
            Console.SetIn(input.Lines);
    }

    /// <inheritdoc cref="PipedInput.ReadPassword"/>
    public static string? ReadPassword() => Unreserved.ReadPassword();

    /// <inheritdoc cref="PipedInput.OpenRest"/>
    public static Stream OpenRest() => Unreserved.OpenRest();

    /// <summary>Reads a value. It may contain any bytes, so nothing is decoded.</summary>
    public static async Task<byte[]> ReadValueAsync(CancellationToken cancellationToken)
    {
        await using var rest = OpenRest();
        return await InputFile.ReadAllAsync(rest, "Standard input", cancellationToken);
    }
}
