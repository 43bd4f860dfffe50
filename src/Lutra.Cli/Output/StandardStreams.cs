using System.Text;
using Lutra.Abstractions.Streams;
using Lutra.Abstractions.Text;

namespace Lutra.Cli.Output;

/// <summary>
/// Replaces the console's output streams where they are redirected, so that text is UTF-8 in every locale and failed writes are noticed.
/// No command can send control characters to a terminal or to standard error through <see cref="Console"/>.
/// </summary>
internal static class StandardStreams
{
    private const int OutputDescriptor = 1;

    // A longer text takes several system calls.
    private const int BufferLength = 16 * 1024;

    private static TextWriter? redirectedOut;

    /// <summary>Standard output for bytes.</summary>
    public static Stream Output { get; } =
        Console.IsOutputRedirected && !OperatingSystem.IsWindows() ? new StandardStream(OutputDescriptor) : Console.OpenStandardOutput();

    /// <summary>Standard output for the program's own escape sequences. Text in them must be <see cref="PrintableText"/>.</summary>
    public static TextWriter RawOut { get => field ?? Console.Out; private set; }

    /// <summary>Like <see cref="RawOut"/>, for standard error.</summary>
    public static TextWriter RawError { get => field ?? Console.Error; private set; }

    /// <summary>Call once at the start of the process.</summary>
    public static void Install()
    {
        var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        Console.OutputEncoding = utf8;
        if (Console.IsOutputRedirected)
            Console.SetOut(new StreamWriter(Output, utf8, BufferLength) { AutoFlush = true });
        if (Console.IsErrorRedirected)
            Console.SetError(new StreamWriter(new ErrorStream(Console.OpenStandardError()), utf8) { AutoFlush = true });

        (RawOut, RawError) = (Console.Out, Console.Error);
        Console.SetError(new PrintableWriter(RawError));
        if (Console.IsOutputRedirected)
            redirectedOut = RawOut;
        else
            Console.SetOut(new PrintableWriter(RawOut));
    }

    /// <summary>Writes text that is UTF-8 already. Redirected standard output takes it without a conversion.</summary>
    public static void WriteUtf8(this TextWriter writer, ReadOnlySpan<byte> text)
    {
        if (writer == redirectedOut)
            Output.Write(text);
        else
            writer.Write(Encoding.UTF8.GetString(text));
    }

    /// <summary>Standard error. A message that cannot be written must not end the process.</summary>
    private sealed class ErrorStream(Stream inner) : UnseekableStream
    {
        public override bool CanRead => false;

        public override bool CanWrite => true;

        public override void Write(byte[] buffer, int offset, int count)
        {
            try
            {
                inner.Write(buffer, offset, count);
            }
            catch (IOException)
            {
                // There is no other place for the message.
            }
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
