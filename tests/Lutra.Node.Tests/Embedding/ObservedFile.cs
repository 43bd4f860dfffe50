using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

/// <summary>A file that calls the test before each read and sync and after its close, so that it can count, delay or fail them.</summary>
internal sealed class ObservedFile(IFile file) : IFile
{
    public Action? Reading { get; init; }

    public Action? Syncing { get; init; }

    public Action? Closed { get; init; }

    public string Path => file.Path;

    public long Length => file.Length;

    public int Read(Span<byte> target, long offset)
    {
        Reading?.Invoke();
        return file.Read(target, offset);
    }

    public void Write(ReadOnlySpan<byte> source, long offset) => file.Write(source, offset);

    public void SetLength(long length) => file.SetLength(length);

    public void Sync()
    {
        Syncing?.Invoke();
        file.Sync();
    }

    public void Dispose()
    {
        file.Dispose();
        Closed?.Invoke();
    }
}
