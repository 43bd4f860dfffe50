using Lutra.Client.Connections;

namespace Lutra.Client.Retry;

/// <summary>
/// Leads calls around a server that reports itself as degraded, to one that has answered a ping without doing so. While there are calls,
/// it checks every few seconds whether they can return. Thread-safe.
/// </summary>
internal sealed class Detour(IReadOnlyList<ILutraClient> endpoints, TimeProvider time, TimeSpan patience)
{
    private const int None = -1;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private Task search = Task.CompletedTask;
    private long? searchedAt;
    private volatile int target = None;

    /// <summary>The server to use instead of <paramref name="index"/>, which may be that one. Never waits.</summary>
    public int Around(int index)
    {
        if (!IsDegraded(index))
            return index;
        lock (gate)
        {
            if (search.IsCompleted && (searchedAt is not { } last || time.GetElapsedTime(last) >= Interval))
                (searchedAt, search) = (time.GetTimestamp(), Task.Run(() => SearchAsync(index)));
            return target == None || IsDegraded(target) ? index : target;
        }
    }

    /// <summary>Like <see cref="Around"/>, but waits for the pings if no other server is known.</summary>
    public async ValueTask<int> AroundAsync(int index, CancellationToken cancellationToken)
    {
        if (IsDegraded(index) && Around(index) == index)
            await search.WaitAsync(cancellationToken).ConfigureAwait(false);
        return Around(index);
    }

    public bool LeadsTo(int index) => target == index;

    public void Failed(int index)
    {
        lock (gate)
        {
            if (target == index)
                target = None;
        }
    }

    private bool IsDegraded(int index) => endpoints.Count > 1 && endpoints[index] is IPingable { IsDegraded: true };

    // The degraded server is pinged too: its response ends the detour once it has recovered.
    private async Task SearchAsync(int degraded)
    {
        var pings = Enumerable.Range(0, endpoints.Count).Select(PingAsync).ToArray();
        int? found = null;
        for (var step = 1; step < pings.Length && found is null; step++)
            found = await pings[(degraded + step) % pings.Length].ConfigureAwait(false);
        lock (gate)
            target = found ?? None;
    }

    /// <summary>Returns the index if the server is healthy.</summary>
    private async Task<int?> PingAsync(int index)
    {
        if (endpoints[index] is not IPingable server)
            return null;
        using var late = new CancellationTokenSource(patience, time);
        try
        {
            await server.PingAsync(late.Token).ConfigureAwait(false);
            return server.IsDegraded ? null : index;
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException or ObjectDisposedException)
        {
            return null;
        }
    }
}
