using System.CommandLine;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>The file or stream that receives an export.</summary>
internal static class ExportFile
{
    private const int BufferBytes = 64 * 1024;

    public static Argument<string> Argument() => new("file") { Description = "The file to write; - is standard output", DefaultValueFactory = _ => "-" };

    /// <param name="point">Such as "at revision 42".</param>
    public static void Report(Exporter exporter, string point)
    {
        foreach (var note in exporter.Notes)
            ErrorOutput.Note(note);
        ErrorOutput.Hint($"{Plural.Of(exporter.Written, "key")} {point}.");
    }

    public static Task WriteAsync(string path, Func<Stream, Task> write)
    {
        if (path.EndsWith('/'))
            ErrorOutput.Note($"the argument is the file to write. For a folder of keys, use --prefix {ShellWord.Quote(path)}");
        return WriteBytesAsync(path, async stream =>
        {
            var output = new BufferedStream(stream, BufferBytes);
            await write(output);
            await output.FlushAsync();
        });
    }

    public static async Task WriteBytesAsync(string path, Func<Stream, Task> write)
    {
        try
        {
            if (!OutputFile.IsStream(path))
            {
                await OutputFile.WriteAsync(path, write);
                return;
            }

            var stream = OutputFile.OpenStream(path);
            await write(stream);
            if (stream != StandardStreams.Output)
                await stream.DisposeAsync();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new LutraException(LutraError.InvalidArgument, $"{FileNames.Show(path)} cannot be written: {FileNames.Shorten(fault.Message)}", fault);
        }
    }
}
