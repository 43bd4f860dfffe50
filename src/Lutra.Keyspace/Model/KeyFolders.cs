namespace Lutra.Keyspace.Model;

/// <summary>
/// How reports divide keys into folders: a name ends with a slash or a colon. Separators before a name belong to it, so
/// <c>/registry/pods/a</c> is in <c>/registry/</c>, and there in <c>/registry/pods/</c>.
/// </summary>
internal static class KeyFolders
{
    /// <summary>The length of the key's next folder within a parent; 0 if the key is directly in the parent.</summary>
    public static int NextLength(ReadOnlySpan<byte> key, int parentLength)
    {
        var name = key[parentLength..].IndexOfAnyExcept((byte)'/', (byte)':');
        var separator = name < 0 ? -1 : key[(parentLength + name)..].IndexOfAny((byte)'/', (byte)':');
        return separator < 0 ? 0 : parentLength + name + separator + 1;
    }
}
