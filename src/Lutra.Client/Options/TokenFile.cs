namespace Lutra.Client;

/// <summary>A file with a token that another program renews. Thread-safe.</summary>
internal sealed class TokenFile(string path)
{
    private const int LengthMax = 24 * 1024;
    private const int RereadMillis = 1000;

    private readonly Lock gate = new();
    private string? token;
    private long rereadAtMillis;

    public string Path => path;

    /// <summary>Returns the last token while the file is missing or incomplete, as it may be during a renewal.</summary>
    /// <exception cref="LutraException">The file has never had a token.</exception>
    public string Read()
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
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                return token ?? throw new LutraException(LutraError.InvalidArgument, $"Cannot use the token file {path}: {fault.Message}");
            }
        }
    }

    /// <summary>A server has refused the token, so the next call reads the file.</summary>
    public void Invalidate()
    {
        lock (gate)
            rereadAtMillis = 0;
    }

    private string Load()
    {
        using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        var buffer = new char[LengthMax];
        var length = reader.ReadBlock(buffer);
        var text = buffer.AsSpan(0, length).Trim();
        return length < LengthMax && !text.IsEmpty && !text.ContainsAnyExceptInRange('!', '~')
            ? text.ToString()
            : throw new IOException($"It must contain one token of less than {LengthMax / 1024} KiB, and nothing else.");
    }
}
