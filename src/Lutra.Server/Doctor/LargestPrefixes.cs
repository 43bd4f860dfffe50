using Lutra.Abstractions.Text;
using Lutra.Abstractions.Threading;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Api.Results;
using Lutra.Server.Rest;

namespace Lutra.Server.Doctor;

/// <summary>
/// The folders and keys that take the most space of what a user may read. They are estimated every ten seconds at most, on a thread that
/// may wait for a slow disk.
/// </summary>
internal sealed class LargestPrefixes(LutraNode node, TimeProvider time)
{
    // Further users get no estimate until those of others have aged.
    private const int UsersMax = 16;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    // Without an earlier estimate to show instead.
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();

    // By the restricted caller, so that nobody gets an estimate of other permissions.
    private readonly Dictionary<(Caller? Caller, ulong AuthRevision, bool WithKeys), Estimate> estimates = [];

    public async ValueTask<IReadOnlyList<PrefixShare>> ReadableByAsync(RestCall call) => await ReadAsync(call.Node.Caller, withKeys: true);

    /// <summary>Only folders, because the name of a key may be a secret.</summary>
    public ValueTask<IReadOnlyList<PrefixShare>> ForLogAsync() => ReadAsync(Caller.Inside, withKeys: false);

    private async ValueTask<IReadOnlyList<PrefixShare>> ReadAsync(Caller caller, bool withKeys)
    {
        var auth = node.Auth;
        if (auth.CheckUser(caller) is not null)
            return [];
        var key = (auth.MayAll(caller) ? (Caller?)null : caller, auth.Revision, withKeys);
        Estimate? current;
        lock (gate)
        {
            if (!estimates.TryGetValue(key, out current) || IsStale(current))
            {
                foreach (var stale in estimates.Where(one => estimates.Count >= UsersMax && IsStale(one.Value)).ToArray())
                    estimates.Remove(stale.Key);
                if (estimates.Count >= UsersMax && key.Item1 is not null)
                    return [];
                var reading = Boundary.RunOnThreadAsync(
                    () => Read(auth.ReadableWithin(caller, KeyRange.All), withKeys), CancellationToken.None);
                var previous = current is { Reading.IsCompletedSuccessfully: true } ? current.Reading.Result : [];
                estimates[key] = current = new Estimate(reading, time.GetTimestamp(), previous);
            }
        }

        try
        {
            // Only the first callers wait, so that a stuck disk does not delay every report.
            var left = (current.Previous.Length > 0 ? Timeout : FirstTimeout) - time.GetElapsedTime(current.Begun);
            return await current.Reading.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }
        catch (TimeoutException)
        {
            return current.Previous;
        }
    }

    private bool IsStale(Estimate estimate) => estimate.Reading.IsCompleted && time.GetElapsedTime(estimate.Begun) > Age;

    private PrefixShare[] Read(IReadOnlyList<KeyRange> ranges, bool withKeys)
    {
        try
        {
            var sizes = UsageRequest.SizesOf(node.Host, ranges);
            return [.. sizes.Largest(withKeys).Select(entry => PrefixShare.Of(entry.Name.Span, entry.Usage, sizes.Total.Bytes))];
        }
        catch (LutraException)
        {
            // The node has stopped or is damaged, which the findings say.
            return [];
        }
    }

    private sealed record Estimate(Task<PrefixShare[]> Reading, long Begun, PrefixShare[] Previous);
}

/// <summary>A folder or key with its part of the store, as people read it.</summary>
internal sealed record PrefixShare(string Shown, long Bytes, int Percent, bool IsMostlyHistory)
{
    // With less, the remark would appear for every store that has just been tried out.
    private const int HistoryBytesMin = 1024 * 1024;

    public static PrefixShare Of(ReadOnlySpan<byte> name, KeyUsage usage, double totalBytes) => new(
        PrintableText.Shorten(PrintableText.Of(name), 120), (long)usage.Bytes,
        (int)Math.Min(100, Math.Round(100 * usage.Bytes / totalBytes)),
        usage.HistoryBytes > Math.Max(2 * usage.LiveBytes, HistoryBytesMin));

    public override string ToString() => $"{Shown} {Percent} %{(IsMostlyHistory ? " (mostly history)" : "")}";
}
