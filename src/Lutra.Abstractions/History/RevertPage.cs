namespace Lutra.Abstractions.History;

/// <summary>Measures a page of an undo or a revert, which ends where its writes would no longer fit in one request.</summary>
internal sealed class RevertPage
{
    private const int BytesMax = LutraLimits.RequestSizeBytesMax;
    private const int OverheadBytes = 16;

    private int keys;
    private long requestBytes;
    private long replacedBytes;

    /// <returns>False if the page is full. It takes a first key of any size.</returns>
    public bool TryAdd(KeyDifference difference)
    {
        // The request has the key in a compare and in a write. The values that it replaces take only memory.
        var request = requestBytes + (2L * difference.Key.Length) + (difference.Before?.Value.Length ?? 0) + OverheadBytes;
        var replaced = replacedBytes + (difference.After?.Value.Length ?? 0);
        if (keys == LutraLimits.AtomicWriteKeysMax || (keys > 0 && Math.Max(request, replaced) > BytesMax))
            return false;
        (keys, requestBytes, replacedBytes) = (keys + 1, request, replaced);
        return true;
    }
}
