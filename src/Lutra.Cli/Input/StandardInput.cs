namespace Lutra.Cli.Input;

/// <summary>
/// Standard input, shared by everything in this process that reads from it: a piped password is its first line, and a value or a file the
/// rest.
/// </summary>
internal static class StandardInput
{
    private static readonly Lazy<TextLineReader> lines = new(() => new TextLineReader(Console.OpenStandardInput(), "standard input"));

    public static TextReader Lines => lines.Value;

    /// <summary>Makes the console read a redirected input through <see cref="Lines"/>. Call once at the start of the process.</summary>
    public static void Install()
    {
        if (Console.IsInputRedirected)
            Console.SetIn(Lines);
    }

    /// <summary>The bytes that were not read as lines.</summary>
    public static Stream OpenRest() => lines.Value.ReadRest();

    /// <summary>Reads a value. It may contain any bytes, so nothing is decoded.</summary>
    public static async Task<byte[]> ReadValueAsync(CancellationToken cancellationToken)
    {
        await using var input = OpenRest();
        return await InputFile.ReadAllAsync(input, "Standard input", cancellationToken);
    }
}
