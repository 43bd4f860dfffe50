using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>One version of a key.</summary>
/// <param name="Key">At least one byte.</param>
/// <param name="Value">Any bytes; empty if only keys were requested.</param>
/// <param name="CreateRevision">The revision that created the key (after its last deletion).</param>
/// <param name="ModRevision">The revision that wrote this version.</param>
/// <param name="Version">The number of writes since the key was created, from 1.</param>
/// <param name="Lease">The id of the lease that the key is attached to; 0: none.</param>
public sealed record KeyValue(
    ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, Revision CreateRevision, Revision ModRevision, long Version, long Lease = 0)
{
    /// <summary>Compares key and value by their content.</summary>
    public bool Equals(KeyValue? other) => other is not null && Content.Same(Key, other.Key) && Content.Same(Value, other.Value)
        && (CreateRevision, ModRevision, Version, Lease) == (other.CreateRevision, other.ModRevision, other.Version, other.Lease);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Content.Hash(Key), ModRevision);

    /// <summary>Key, value and revision, for logs and debuggers. <c>Text()</c> returns the value.</summary>
    public override string ToString() =>
        $"{Content.Show(Key)} = {Content.Show(Value)} (revision {ModRevision}{(Lease == 0 ? "" : $", lease {Lease}")})";
}
