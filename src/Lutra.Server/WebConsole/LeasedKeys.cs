using Lutra.Keyspace.Model;
using Lutra.Node.Api.Results;
using Lutra.Server.Rest;

namespace Lutra.Server.WebConsole;

/// <summary>Visits the keys that have a lease, by lease and then by name. Its cost does not depend on the other keys.</summary>
internal sealed class LeasedKeys : IKeySink
{
    private readonly RestCall call;
    private readonly Action<long, ReadOnlySpan<byte>> visit;

    private LeasedKeys(RestCall call, Action<long, ReadOnlySpan<byte>> visit) => (this.call, this.visit) = (call, visit);

    public long Scanned { get; private set; }

    /// <summary>The keys that the caller may not read, which are not visited.</summary>
    public long Hidden { get; private set; }

    /// <param name="lease">Null for all leases.</param>
    public static async ValueTask<LeasedKeys> VisitAsync(RestCall call, long? lease, Action<long, ReadOnlySpan<byte>> visit)
    {
        var keys = new LeasedKeys(call, visit);
        await new LeaseListing(call.Api.Node.Host, call.Node.Caller, call.Client).ScanAsync(lease, keys, call.Aborted);
        return keys;
    }

    public bool TryAdd(in FoundKey found)
    {
        Scanned++;
        if (call.Node.IsRestricted && call.Api.Node.Auth.CheckRead(call.Node.Caller, KeyRange.Single(found.Key.ToArray())) is not null)
            Hidden++;
        else
            visit(found.Lease, found.Key);
        return true;
    }

    public void Discard() => throw new InvalidOperationException("A scan that holds no memory does not start over.");
}
