namespace Lutra.Storage.Tables;

/// <summary>
/// Keeps cached blocks valid during one lookup of a detached <see cref="TableView"/>. It cannot be stored, so it ends with the lookup.
/// </summary>
/// <param name="cache">Null for a view that is not detached, because its own epoch keeps the blocks valid.</param>
internal readonly ref struct LookupScope(BlockCache? cache)
{
    private readonly long epoch = cache?.Enter() ?? 0;

    /// <summary>Makes a value that the lookup has found valid for as long as the view.</summary>
    public ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> value) => cache is null ? value : value.ToArray();

    public void Dispose() => cache?.Exit(epoch);
}
