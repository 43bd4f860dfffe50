using Lutra.Node;

namespace Lutra.Hosting.Following;

/// <summary>The members of the source. It keeps to one until that fails. Thread-safe.</summary>
internal sealed class SourceCluster(FollowSettings settings) : IDisposable
{
    private readonly CancellationTokenSource disposed = new();
    private readonly Lock gate = new();
    private Task running = Task.CompletedTask;
    private Task<(SourceMember Member, SourcePosition Position)>? queued;
    private int preferred;

    public IReadOnlyList<SourceMember> Members { get; } = [.. settings.Endpoints.Select(endpoint => new SourceMember(endpoint, settings))];

    /// <summary>
    /// A member that has a majority, and its answer to a linearizable read that began after this call. Callers that arrive during one read
    /// share the next.
    /// </summary>
    /// <exception cref="LutraException">No member answers.</exception>
    public Task<(SourceMember Member, SourcePosition Position)> ProbeAsync()
    {
        lock (gate)
            return queued ??= ProbeAfterAsync(running);
    }

    /// <summary>
    /// A member of the same cluster for a hash, which delays that member's writes. If possible it neither leads nor feeds the session.
    /// </summary>
    public async Task<SourceMember> ChooseForHashAsync(SourceMember feeding, ulong cluster, CancellationToken stop)
    {
        foreach (var member in Members.Where(member => member != feeding))
        {
            try
            {
                if ((await member.PositionAsync(stop)).Cluster == cluster
                    && await member.StatusAsync(stop) is var status && status.Leader != status.Header?.MemberId)
                {
                    return member;
                }
            }
            catch (LutraException)
            {
                // The next member is asked.
            }
        }

        return feeding;
    }

    /// <summary>Whether any endpoint confirms a revision of this cluster.</summary>
    public async Task<bool> HasAsync(ulong cluster, CancellationToken stop)
    {
        foreach (var member in Members)
        {
            try
            {
                if ((await member.PositionAsync(stop)).Cluster == cluster)
                    return true;
            }
            catch (LutraException)
            {
                // The next member is asked.
            }
        }

        return false;
    }

    /// <summary>Prefers the next member, after a failure that a probe would not show.</summary>
    public void Rotate()
    {
        lock (gate)
            preferred = (preferred + 1) % Members.Count;
    }

    public void Dispose()
    {
        disposed.Cancel();
        disposed.Dispose();
        foreach (var member in Members)
            member.Dispose();
    }

    private async Task<(SourceMember, SourcePosition)> ProbeAfterAsync(Task previous)
    {
        var stop = disposed.Token;
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        int first;
        lock (gate)
            (running, queued, first) = (queued!, null, preferred);
        for (var tried = 0; ; tried++)
        {
            var at = (first + tried) % Members.Count;
            try
            {
                var position = await Members[at].PositionWithAlarmsAsync(stop);
                lock (gate)
                    preferred = tried > 0 ? at : preferred;
                return (Members[at], position);
            }
            catch (LutraException) when (tried + 1 < Members.Count)
            {
                // The next member is asked.
            }
        }
    }
}
