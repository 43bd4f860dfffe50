namespace Lutra.Server.WebConsole;

/// <summary>Counts any number of differences, and keeps the first ones with their values.</summary>
internal sealed class ChangeList
{
    private const int ListedMax = 5000;
    private const int ListedBytesMax = 2 * 1024 * 1024;

    private long listedBytes;

    public List<ListedChange> Listed { get; } = [];

    public long Created { get; private set; }

    public long Changed { get; private set; }

    public long Deleted { get; private set; }

    public void Add(KeyDifference difference)
    {
        if (difference.Before is null)
            Created++;
        else if (difference.After is null)
            Deleted++;
        else
            Changed++;
        if (Listed.Count == ListedMax || listedBytes >= ListedBytesMax)
            return;
        var change = new ListedChange((difference.After ?? difference.Before)!.Key, difference.Before?.Value, difference.After?.Value);
        Listed.Add(change);
        listedBytes += change.Key.Length + (change.Before?.Length ?? 0) + (change.After?.Length ?? 0);
    }
}

internal sealed record ListedChange(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Before, ReadOnlyMemory<byte>? After);
