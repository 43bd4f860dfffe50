using Lutra.Abstractions.Text;

namespace Lutra.Client.Tokens;

/// <summary>A file with a token that another program renews. Thread-safe.</summary>
internal sealed class TokenFile(string path) : TokenSource(path)
{
    private const int RereadMillis = 1000;

    private readonly Lock gate = new();
    private string? token;
    private long rereadAtMillis;

    public override ValueTask<string> GetAsync(CancellationToken cancellationToken) => new(Read());

    /// <summary>Returns the last token while the file is missing or incomplete, as it may be during a renewal.</summary>
    /// <exception cref="LutraException">The file has never had a token.</exception>
    private string Read()
    {
        lock (gate)
        {
            if (token is not null && Environment.TickCount64 < rereadAtMillis)
                return token;
            rereadAtMillis = Environment.TickCount64 + RereadMillis;
            try
            {
                return token = Load();
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or LutraException)
            {
                return token ?? throw new LutraException(LutraError.InvalidArgument, $"Cannot use the token file {Name}: {fault.Message}");
            }
        }
    }

    /// <summary>A server has refused the token, so the next call reads the file.</summary>
    public override void Invalidate(long generation)
    {
        lock (gate)
            rereadAtMillis = 0;
    }

    private string Load()
    {
        var file = new FileStream(Name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var reader = new TextInput(file, "its content");
        var buffer = new char[LengthMax];
        var length = reader.ReadBlock(buffer);
        return Parse(buffer.AsSpan(0, length))
            ?? throw new IOException($"It must contain one token of less than {LengthMax / 1024} KiB, and nothing else.");
    }
}
