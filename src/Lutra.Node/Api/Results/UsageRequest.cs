using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Views;
using Lutra.Node.Admission;
using Lutra.Node.Api.Host;

namespace Lutra.Node.Api.Results;

/// <summary>Measures the keys that a caller may read, on this node's copy.</summary>
internal static class UsageRequest
{
    /// <summary>One level below a prefix, in steps that take turns with other clients.</summary>
    public static async ValueTask<PrefixUsage> RunAsync(
        NodeHost host, AuthState auth, Caller caller, ClientAccount client, ReadOnlyMemory<byte> prefix, int entriesMax,
        CancellationToken cancellationToken)
    {
        var whole = KeyRange.Prefix(prefix);
        Refusal.ThrowIf(auth.CheckUser(caller) ?? (auth.ReadableWithin(caller, whole).Count > 0 ? null : auth.CheckRead(caller, whole)));
        var survey = new UsageSurvey(prefix, entriesMax, range => auth.ReadableWithin(caller, range));
        using var memory = await client.ReserveWorkAsync(UsageSurvey.MemoryBytes, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            if (await client.RunMaintenanceAsync(Step, cancellationToken).ConfigureAwait(false) is { } usage)
                return usage;
        }

        PrefixUsage? Step() => Read(host, view => view.Step(survey));
    }

    /// <summary>A sample of some ranges, which is read on the caller's thread.</summary>
    public static PrefixSizes SizesOf(NodeHost host, IReadOnlyList<KeyRange> ranges) => Read(host, view => view.SizesOf(ranges));

    private static T Read<T>(NodeHost host, Func<KeyspaceView, T> read)
    {
        using var view = host.PinDetached();
        return host.Damage.Read(view, read);
    }
}
