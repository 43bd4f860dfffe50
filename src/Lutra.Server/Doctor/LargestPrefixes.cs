using Lutra.Keyspace;
using Lutra.Server.Rest;

namespace Lutra.Server.Doctor;

/// <summary>The prefixes that take the most space. They are estimated every ten seconds at most, on a thread that may wait for a slow disk.</summary>
internal sealed class LargestPrefixes(Func<LutraNode?> node, TimeProvider time)
{
    private const int CountMax = 5;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private Task<IReadOnlyList<PrefixSize>> reading = Task.FromResult<IReadOnlyList<PrefixSize>>([]);
    private IReadOnlyList<PrefixSize> known = [];
    private long? begun;

    /// <returns>Only prefixes that the caller may read.</returns>
    public async ValueTask<IReadOnlyList<PrefixShare>> ReadableByAsync(RestCall call)
    {
        if (call.Node is not CallerNode caller || node() is not { } local)
            return [];
        var found = await ReadAsync();
        return [.. found.Where(prefix => local.Auth.CheckRead(caller.Caller, KeyRange.Prefix(prefix.Prefix)) is null).Select(prefix => new PrefixShare(prefix))];
    }

    public async ValueTask<IReadOnlyList<PrefixSize>> ReadAsync()
    {
        Task<IReadOnlyList<PrefixSize>> current;
        lock (gate)
        {
            if (reading.IsCompleted && (begun is not { } last || time.GetElapsedTime(last) > Age))
                (reading, begun) = (Task.Run(Estimate), time.GetTimestamp());
            current = reading;
        }

        try
        {
            known = await current.WaitAsync(Timeout);
        }
        catch (Exception late) when (late is TimeoutException or LutraException)
        {
            // The older estimate is still good.
        }

        return known;
    }

    private IReadOnlyList<PrefixSize> Estimate() => node()?.LargestPrefixes(CountMax) ?? [];
}

/// <summary>A prefix with its part of the store, as people read it.</summary>
internal sealed record PrefixShare(string Shown, int Percent)
{
    public PrefixShare(PrefixSize size)
        : this(PrintableText.Shorten(PrintableText.Of(size.Prefix.Span)), (int)Math.Round(size.Share * 100))
    {
    }
}
