#if NET9_0_OR_GREATER
using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Lutra.Extensions.Hosting.Caching;

internal sealed partial class LutraCache : IBufferDistributedCache
{
    public bool TryGet(string key, IBufferWriter<byte> destination) => Blocking.Run(() => TryGetAsync(key, destination));

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        if (await FindAsync(key, token).ConfigureAwait(false) is not { } value)
            return false;
        destination.Write(value.Span);
        return true;
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) => Set(key, value.ToArray(), options);

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        new(SetAsync(key, value.ToArray(), options, token));
}
#endif
