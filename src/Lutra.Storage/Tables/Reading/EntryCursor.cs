using Lutra.Storage.Tables.Blobs;

namespace Lutra.Storage.Tables.Reading;

/// <summary>A cursor over the entries of one source, in <see cref="EntryOrder"/>. It returns each (key, version) once.</summary>
internal abstract class EntryCursor
{
    public abstract bool IsValid { get; }

    /// <summary>Valid until the cursor moves.</summary>
    public abstract ReadOnlySpan<byte> Key { get; }

    public abstract ulong Version { get; }

    /// <summary>Valid as long as the view; in a scan until the cursor moves.</summary>
    public abstract ReadOnlyMemory<byte> Value { get; }

    /// <inheritdoc cref="ValuePart.Head"/>
    public virtual ReadOnlyMemory<byte> Head => Value;

    /// <summary>The value is stored as a <see cref="BlobReference"/>.</summary>
    public virtual bool IsReference => false;

    /// <summary>The length of the value if <see cref="Value"/> would read it from the disk now; otherwise 0.</summary>
    public virtual int UnreadBytes => 0;

    /// <summary>Moves to the first entry at or after (<paramref name="key"/>, <paramref name="version"/>).</summary>
    public abstract void Seek(ReadOnlySpan<byte> key, ulong version);

    /// <summary>Moves to the last entry before (<paramref name="key"/>, <paramref name="version"/>).</summary>
    public abstract void SeekBefore(ReadOnlySpan<byte> key, ulong version);

    public abstract void Next();

    public abstract void Previous();

    public int CompareTo(ReadOnlySpan<byte> key, ulong version) => EntryOrder.Compare(Key, Version, key, version);
}
