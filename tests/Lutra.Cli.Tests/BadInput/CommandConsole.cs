using System.Text;
using Lutra.Cli.Tests.BadInput;

[assembly: AssemblyFixture(typeof(CommandConsole))]

namespace Lutra.Cli.Tests.BadInput;

/// <summary>Gives each command that runs in this process its own output and an empty input, so that commands can run in parallel.</summary>
public sealed class CommandConsole
{
    private static readonly AsyncLocal<TextWriter?> Output = new();
    private static readonly AsyncLocal<TextWriter?> Errors = new();

    public CommandConsole()
    {
        Console.SetOut(new RoutingWriter(Output, Console.Out));
        Console.SetError(new RoutingWriter(Errors, Console.Error));
        Console.SetIn(TextReader.Null);
    }

    /// <summary>Applies to the rest of the calling async method, and to the tasks and threads that it starts.</summary>
    public static void Redirect(TextWriter output, TextWriter errors)
    {
        Output.Value = output;
        Errors.Value = errors;
    }

    private sealed class RoutingWriter(AsyncLocal<TextWriter?> redirected, TextWriter original) : TextWriter
    {
        public override Encoding Encoding => Encoding.UTF8;

        private TextWriter Target => redirected.Value ?? original;

        public override void Write(char value) => Target.Write(value);

        public override void Write(char[] buffer, int index, int count) => Target.Write(buffer, index, count);

        public override void Flush() => Target.Flush();
    }
}
