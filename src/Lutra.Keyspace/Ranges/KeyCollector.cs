using System.Collections.Immutable;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Ranges;

/// <summary>Copies the keys of a result, for callers that take it as a whole.</summary>
/// <param name="bytesMax">A larger result is refused.</param>
internal sealed class KeyCollector(long bytesMax) : IKeySink
{
    private readonly ImmutableArray<KeyValue>.Builder keys = ImmutableArray.CreateBuilder<KeyValue>(1);

    public long HeldBytes { get; private set; }

    public static long SizeBytes(in FoundKey found) => (long)found.Key.Length + found.Value.Length + KeyspaceLimits.KeyValueOverheadBytes;

    public static LutraException TooLarge(long responseBytesMax) => new(
        LutraError.TooLarge, $"The response is larger than {responseBytesMax} bytes. Set a limit and read the range in pages.");

    public bool TryAdd(in FoundKey found)
    {
        // A member with more memory may have accepted a value that no page here could hold.
        var isAlone = HeldBytes == 0 && bytesMax > 0 && found.Value.Length > LutraLimits.RequestSizeBytesMax;
        HeldBytes += SizeBytes(found);
        if (HeldBytes > bytesMax && !isAlone)
            throw TooLarge(bytesMax);
        keys.Add(new(
            found.Key.ToArray(), found.Value.ToArray(), new(found.CreateRevision), new(found.ModRevision), found.Version, found.Lease));
        return true;
    }

    public void Discard()
    {
        HeldBytes = 0;
        keys.Clear();
    }

    public ImmutableArray<KeyValue> Take() => keys.DrainToImmutable();
}
