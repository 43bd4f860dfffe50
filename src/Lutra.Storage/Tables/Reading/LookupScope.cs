namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Keeps cached blocks valid during one lookup of a detached <see cref="TableView"/>. It cannot be stored, so it ends with the lookup.
/// </summary>
/// <param name="cache">Null for a view that is not detached, because its own epoch keeps the blocks valid.</param>
internal readonly ref struct LookupScope(BlockCache? cache)
{
    [ThreadStatic]
    private static int depth;

    private readonly long epoch = cache is null ? 0 : Enter(cache);

    /// <summary>Whether this thread is making a lookup of a detached view.</summary>
    public static bool IsDetached => depth > 0;

    /// <summary>Set while this thread's lookups are those of a sample.</summary>
    [field: ThreadStatic]
    public static SampleMemory? Sample { get; set; }

    /// <summary>Makes a value that the lookup has found valid for as long as the view.</summary>
    public ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> value) => cache is null ? value : value.ToArray();

    public void Dispose()
    {
        if (cache is null)
            return;
        depth--;
        cache.Exit(epoch);
    }

    private static long Enter(BlockCache cache)
    {
        depth++;
        return cache.Enter();
    }
}
