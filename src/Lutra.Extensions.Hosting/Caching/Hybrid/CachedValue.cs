using System.Buffers;
using Microsoft.Extensions.Caching.Hybrid;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>A value in a replica's memory. Callers share it if its type is immutable, and otherwise each deserializes a copy.</summary>
internal sealed class CachedValue<T>
{
    private static readonly bool IsShared = CacheSerializers.IsImmutable<T>();

    // Null for a value that cannot be serialized.
    private readonly IHybridCacheSerializer<T>? serializer;
    private readonly T shared;

    private CachedValue(IHybridCacheSerializer<T>? serializer, ReadOnlyMemory<byte> bytes, T value) =>
        (this.serializer, Bytes, shared) = (serializer, bytes, IsShared || serializer is null ? value : default!);

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Set before the value enters the local cache.</summary>
    public Proof Proof { get; set; }

    public bool IsCacheable => serializer is not null;

    public T Value => IsShared || serializer is null ? shared : serializer.Deserialize(new(Bytes));

    /// <summary>A value that only the callers who wait for it get. They share the instance.</summary>
    public static CachedValue<T> Uncacheable(T value) => new(serializer: null, bytes: default, value);

    public static CachedValue<T> Of(T value, IHybridCacheSerializer<T> serializer)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes);
        return new(serializer, bytes.WrittenSpan.ToArray(), value);
    }

    /// <summary>Throws if the bytes were written for another type, or whatever the serializer throws for invalid ones.</summary>
    public static CachedValue<T> Read(ReadOnlyMemory<byte> bytes, IHybridCacheSerializer<T> serializer)
    {
        var value = serializer.Deserialize(new(bytes));
        return value is not (string or byte[]) && JsonShape.Differs(bytes, Of(value, serializer).Bytes)
            ? throw new FormatException($"The cached value does not have the members of {typeof(T)}.")
            : new(serializer, bytes, value);
    }
}
