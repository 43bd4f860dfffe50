using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Ahead;

/// <summary>The cold reads that a consumer will make next, by the position that needs them, such as a log index or a revision.</summary>
internal sealed class ReadWindow
{
    private const int FullProbes = 128;

    // For the last position, which may be a large transaction.
    private const int ProbesMax = 4096;

    private volatile bool isLoading;

    public List<(long Position, CacheProbe Probe)> Probes { get; } = [];

    /// <summary>No further position should be added.</summary>
    public bool IsFull => Probes.Count >= FullProbes;

    /// <summary>The first position that it does not cover. Large blocks lower it, but never to the first cold position.</summary>
    public long End { get; set; }

    /// <summary>The last position, if the window covers only some of its reads.</summary>
    public long? Overflowed { get; set; }

    /// <summary>While this is true, only <see cref="ReadAhead"/> changes the window.</summary>
    public bool IsLoading
    {
        get => isLoading;
        set => isLoading = value;
    }

    /// <summary>Adds the probe if it finds a cold block. Positions must not decrease.</summary>
    public bool TryAdd(TableView view, long position, CacheProbe probe)
    {
        if (Probes.Count == ProbesMax)
        {
            Overflowed = position;
            return false;
        }
        try
        {
            if (probe(view) is null)
                return false;
        }
        catch (Exception failure) when (ReadAhead.IsLeftToConsumer(failure))
        {
            return false;
        }
        Probes.Add((position, probe));
        return true;
    }
}
