namespace Lutra.Keyspace.Model;

/// <summary>The same as <see cref="KeyValue"/>, whose key and value still lie in the tables.</summary>
internal readonly ref struct FoundKey
{
    public required ReadOnlySpan<byte> Key { get; init; }

    public required ReadOnlySpan<byte> Value { get; init; }

    public required long CreateRevision { get; init; }

    public required long ModRevision { get; init; }

    public required long Version { get; init; }

    public required long Lease { get; init; }

    public static FoundKey Of(KeyValue keyValue)
    {
        ArgumentNullException.ThrowIfNull(keyValue);
        return new FoundKey
        {
            Key = keyValue.Key.Span,
            Value = keyValue.Value.Span,
            CreateRevision = keyValue.CreateRevision.Value,
            ModRevision = keyValue.ModRevision.Value,
            Version = keyValue.Version,
            Lease = keyValue.Lease,
        };
    }
}
