namespace Lutra.Storage.Tables.Reading;

/// <summary>A cursor over the distinct keys of one memtable or table.</summary>
internal abstract class KeySource
{
    public abstract bool IsValid { get; }

    /// <summary>Valid until the source moves.</summary>
    public abstract ReadOnlySpan<byte> Key { get; }

    /// <summary>The newest version of the current key in this source.</summary>
    public abstract ulong Version { get; }

    /// <summary>Moves to the first key at or after <paramref name="key"/>.</summary>
    public abstract void Seek(ReadOnlySpan<byte> key);

    public abstract void Next();

    /// <summary>The length of the value that <see cref="TryGet"/> would read from the disk; 0 if it is in memory, or not known.</summary>
    public virtual int UnreadBytes(ulong versionMax) => 0;

    /// <summary>Finds the newest version of the current key at or below <paramref name="versionMax"/> in this source.</summary>
    public abstract bool TryGet(ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value);
}
