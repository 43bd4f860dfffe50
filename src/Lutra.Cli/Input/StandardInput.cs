using System.Text;
using Lutra.Abstractions.Values;

namespace Lutra.Cli.Input;

/// <summary>
/// Standard input, shared by everything in this process that reads from it: a piped password is its first line, and a value or a file the
/// rest.
/// </summary>
internal static class StandardInput
{
    private const string Name = "standard input";
    private const int PasswordBytesMax = 64 * 1024;

    private static Stream bytes = Stream.Null;
    private static TextInput lines = new(bytes, Name);

    /// <summary>Set while a command runs at a prompt, whose further commands it must not take for a value, a file or a password.</summary>
    public static bool IsReserved { get; set; }

    public static TextReader Lines => Unreserved(lines);

    /// <summary>Opens the input, and makes the console read a redirected one through <see cref="Lines"/>.</summary>
    public static void Install() => Install(Console.OpenStandardInput());

    /// <summary>The bytes after the password, if one was read.</summary>
    public static Stream OpenRest() => Unreserved(bytes);

    /// <summary>Reads a line, and no byte after it, because a raw value may follow.</summary>
    public static string? ReadPassword()
    {
        if (lines.HasBegun)
            return Lines.ReadLine();
        var input = OpenRest();
        List<byte> line = [];
        while (line.Count < PasswordBytesMax && input.ReadByte() is >= 0 and not '\n' and var next)
        {
            // A byte order mark. In UTF-16, the byte of a line feed also occurs within characters, so all input becomes UTF-8 first.
            if (line.Count == 0 && next is 0xfe or 0xff)
            {
                byte[] all = [(byte)next, .. InputFile.ReadAllAsync(input, Name, CancellationToken.None).GetAwaiter().GetResult()];
                Install(new MemoryStream(Encoding.UTF8.GetBytes(TextInput.Decode(all, Name))));
                return ReadPassword();
            }

            line.Add((byte)next);
        }

        return TextInput.Decode([.. line], $"the password on {Name}").TrimEnd('\r');
    }

    /// <summary>Reads a value. It may contain any bytes, so nothing is decoded.</summary>
    public static async Task<byte[]> ReadValueAsync(CancellationToken cancellationToken)
    {
        await using var input = OpenRest();
        return await InputFile.ReadAllAsync(input, "Standard input", cancellationToken);
    }

    private static void Install(Stream input)
    {
        (bytes, lines) = (input, new TextInput(input, Name));
        if (Console.IsInputRedirected)
            Console.SetIn(Lines);
    }

    private static T Unreserved<T>(T input) => IsReserved
        ? throw new LutraException(
            LutraError.InvalidArgument, "At the prompt, a command cannot read standard input. Give the value or the file as an argument.")
        : input;
}
