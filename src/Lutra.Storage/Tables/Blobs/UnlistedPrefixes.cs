using System.Collections.Immutable;

namespace Lutra.Storage.Tables;

/// <summary>Prefixes whose values are read by key and not in ranges, so that even small ones are worth making blobs. Thread-safe.</summary>
internal sealed class UnlistedPrefixes
{
    private ImmutableArray<byte[]> prefixes = [];

    public ImmutableArray<byte[]> Current => prefixes;

    public void Add(byte[] prefix) =>
        ImmutableInterlocked.Update(ref prefixes, all => all.Any(known => prefix.StartsWith(known)) ? all : all.Add(prefix));
}
