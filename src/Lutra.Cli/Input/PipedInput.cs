using Lutra.Abstractions.Text;

namespace Lutra.Cli.Input;

/// <summary>Input whose first line may be a password. The rest may be lines, any bytes, or the input of another process.</summary>
internal sealed class PipedInput : ReadOnlyStream
{
    private readonly Stream pipe;
    private bool isAtPassword;

    // A reader needs two bytes at once to see a byte order mark, and no line with a password is shorter.
    private int stepBytes = 2;

    public PipedInput(Stream pipe, string name) => (this.pipe, Lines) = (pipe, new TextInput(this, name));

    public TextInput Lines { get; }

    /// <summary>Reads a line, and takes no byte after it from the pipe.</summary>
    public string? ReadPassword()
    {
        isAtPassword = true;
        try
        {
            return Lines.ReadThroughLineFeed();
        }
        finally
        {
            isAtPassword = false;
        }
    }

    /// <summary>The bytes after the password, if one was read. They may come from another file, so its encoding does not apply.</summary>
    public Stream OpenRest() => pipe;

    public override int Read(Span<byte> target)
    {
        var count = pipe.Read(isAtPassword ? target[..stepBytes] : target);
        stepBytes = 1;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            pipe.Dispose();
        base.Dispose(disposing);
    }
}
