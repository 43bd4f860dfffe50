using System.Buffers;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>Chooses the serializer of a type: one among the services, or else text and bytes as they are, and JSON for the rest.</summary>
internal sealed class CacheSerializers(IServiceProvider services, JsonSerializerOptions? json, ILutraClient store)
{
    private readonly ConcurrentDictionary<Type, object> known = new();

    public IHybridCacheSerializer<T> Of<T>() =>
        (IHybridCacheSerializer<T>)known.GetOrAdd(typeof(T), static (_, self) => self.Choose<T>(), this);

    /// <summary>Whether callers may share one instance of a type. Otherwise each gets a copy.</summary>
    public static bool IsImmutable<T>() => typeof(T) == typeof(string) || !RuntimeHelpers.IsReferenceOrContainsReferences<T>()
        || (typeof(T).IsSealed && typeof(T).GetCustomAttribute<ImmutableObjectAttribute>() is { Immutable: true });

    // AddHybridCache, which a library may call too, registers defaults. They turn null text into empty text, and know other JSON options.
    private static bool IsOwn(object service) => service.GetType().Namespace != "Microsoft.Extensions.Caching.Hybrid.Internal";

    private object Choose<T>()
    {
        if (services.GetServices<IHybridCacheSerializer<T>>().LastOrDefault(IsOwn) is { } own)
            return own;
        if (typeof(T) == typeof(string) || typeof(T) == typeof(byte[]))
            return new Plain();
        foreach (var factory in services.GetServices<IHybridCacheSerializerFactory>().Reverse())
        {
            if (IsOwn(factory) && factory.TryCreateSerializer<T>(out var created))
                return created;
        }

        var options = json ?? Registered(typeof(IHybridCacheSerializer<T>)) ?? Registered(typeof(IHybridCacheSerializer<>));
        var contracts = options is null ? JsonContracts.Of(store) : new(options);
        return new Json<T>(new(contracts.ForWriting<T>));
    }

    // Microsoft's cache takes its JSON options from keyed services.
    private JsonSerializerOptions? Registered(Type key) => (services as IKeyedServiceProvider)?.GetKeyedService<JsonSerializerOptions>(key);

    // A byte comes first, which tells null from an empty value, and both from JSON.
    private sealed class Plain : IHybridCacheSerializer<string?>, IHybridCacheSerializer<byte[]?>
    {
        private const byte Marker = 1;

        private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        string? IHybridCacheSerializer<string?>.Deserialize(ReadOnlySequence<byte> source) =>
            source.IsEmpty ? null : Strict.GetString(ContentOf(source));

        byte[]? IHybridCacheSerializer<byte[]?>.Deserialize(ReadOnlySequence<byte> source) =>
            source.IsEmpty ? null : ContentOf(source).ToArray();

        public void Serialize(string? value, IBufferWriter<byte> target) =>
            Serialize(value is null ? null : Encoding.UTF8.GetBytes(value), target);

        public void Serialize(byte[]? value, IBufferWriter<byte> target)
        {
            if (value is null)
                return;
            target.Write<byte>([Marker]);
            target.Write(value);
        }

        private static ReadOnlySequence<byte> ContentOf(ReadOnlySequence<byte> source) =>
            source.FirstSpan[0] == Marker ? source.Slice(1) : throw new FormatException("The cached value is neither text nor bytes.");
    }

    // A type without a contract fails where it is serialized, as any other that cannot be cached.
    private sealed class Json<T>(Lazy<JsonTypeInfo<T>> type) : IHybridCacheSerializer<T>
    {
        public T Deserialize(ReadOnlySequence<byte> source) =>
            LosslessJson.Read(source.IsSingleSegment ? source.FirstSpan : source.ToArray(), type.Value)!;

        public void Serialize(T value, IBufferWriter<byte> target) => target.Write(LosslessJson.Write(value, type.Value));
    }
}
