namespace Lutra.Cli.Input;

/// <summary>
/// Standard input, shared by everything in this process that reads from it: a piped password is its first line, and a value or a file the
/// rest.
/// </summary>
internal static class StandardInput
{
    private static readonly Lazy<TextLineReader> lines = new(() => new TextLineReader(Console.OpenStandardInput(), "standard input"));

    /// <summary>Set while a command runs at a prompt, whose further commands it must not take for a value, a file or a password.</summary>
    public static bool IsReserved { get; set; }

    public static TextReader Lines => Unreserved();

    /// <summary>Makes the console read a redirected input through <see cref="Lines"/>. Call once at the start of the process.</summary>
    public static void Install()
    {
        if (Console.IsInputRedirected)
            Console.SetIn(Lines);
    }

    /// <summary>The bytes that were not read as lines.</summary>
    public static Stream OpenRest() => Unreserved().ReadRest();

    /// <summary>Reads a value. It may contain any bytes, so nothing is decoded.</summary>
    public static async Task<byte[]> ReadValueAsync(CancellationToken cancellationToken)
    {
        await using var input = OpenRest();
        return await InputFile.ReadAllAsync(input, "Standard input", cancellationToken);
    }

    private static TextLineReader Unreserved() => IsReserved
        ? throw new LutraException(
            LutraError.InvalidArgument, "At the prompt, a command cannot read standard input. Give the value or the file as an argument.")
        : lines.Value;
}
