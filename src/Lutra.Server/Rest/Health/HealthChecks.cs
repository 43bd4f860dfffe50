using Lutra.Keyspace.Model;
using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Rest.Health;

/// <summary>The checks of <c>/livez</c> and <c>/readyz</c>, with etcd's names.</summary>
internal sealed class HealthChecks
{
    // Any key will do: the check is whether the node can read.
    private static readonly RangeOperation Look = new(KeyRange.Single("health"u8.ToArray()), Limit: 1, KeysOnly: true);

    private static readonly ReadinessCheck Shutdown = new("shutdown", static _ => new("the node is stopping"));

    private readonly LutraNode node;
    private readonly CancellationToken draining;
    private readonly RestFaceOptions options;
    private readonly Authenticator authenticator;
    private readonly ReadinessCheck source;
    private readonly ReadinessCheck users;

    public HealthChecks(LutraNode node, Authenticator authenticator, RestFaceOptions options, CancellationToken draining)
    {
        this.node = node;
        this.draining = draining;
        this.options = options;
        this.authenticator = authenticator;
        users = new ReadinessCheck("users", _ => new(authenticator.RefusalOf(node)));

        // Calls on the node itself would wait while it starts.
        Store = node.As(Caller.Inside);
        var serializable = new ReadinessCheck("serializable_read", stop => LookAsync(Consistency.Local, stop));
        source = new ReadinessCheck("source_read", stop => LookAsync(Consistency.Linearizable, stop));
        Live = [AsLiveness(serializable)];
        Ready =
        [
            new ReadinessCheck("data_corruption", FindDamageAsync),
            serializable,
            new ReadinessCheck("linearizable_read", ReachMajorityAsync),
            new ReadinessCheck("non_learner", FindLearnerAsync),
            new ReadinessCheck("log_sync", FindStalledDiskAsync),
            .. options.ReadinessChecks,
        ];
    }

    public ILutraClient Store { get; }

    public IReadOnlyList<ReadinessCheck> Live { get; }

    public IReadOnlyList<ReadinessCheck> Ready
    {
        get
        {
            var checks = FollowsAnotherStore ? [.. field, source] : field;
            if (authenticator.Demand is not null)
                checks = [.. checks, users];
            return IsDraining ? [.. checks, Shutdown] : checks;
        }
    }

    public bool IsDraining => draining.IsCancellationRequested;

    public bool IsNodeRunning => !node.Lifecycle.IsEnding;

    private bool FollowsAnotherStore => node.Lifecycle.Running is { Following.IsReadOnly: true };

    /// <summary>
    /// Makes a check pass when a running node refuses it. Such a node opens its data, waits for peers or fetches a snapshot, and a restart
    /// would only start that over. A check that times out still fails.
    /// </summary>
    public ReadinessCheck AsLiveness(ReadinessCheck check) => new(check.Name, async stop =>
    {
        try
        {
            return await check.FindFault(stop);
        }
        catch (LutraException) when (IsNodeRunning)
        {
            return null;
        }
    });

    /// <summary>Runs one check with a timeout. Returns the fault, or null.</summary>
    public async ValueTask<string?> RunAsync(ReadinessCheck check, CancellationToken aborted)
    {
        using var timeout = new CancellationTokenSource(options.HealthTimeout, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, aborted);
        try
        {
            // Do not rely on the check to honour cancellation.
            return await check.FindFault(either.Token).AsTask().WaitAsync(either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return $"timed out after {options.HealthTimeout.TotalSeconds} seconds";
        }
        catch (LutraException refused)
        {
            return OneLine(refused.Message);
        }
    }

    public async ValueTask<string?> LookAsync(Consistency consistency, CancellationToken stop)
    {
        await Store.RangeAsync(Look, new ReadOptions(consistency), stop);
        return null;
    }

    // What a linearizable read needs from a source is a check of its own, so that a probe can exclude it and still require a majority.
    private async ValueTask<string?> ReachMajorityAsync(CancellationToken stop)
    {
        if (!FollowsAnotherStore)
            return await LookAsync(Consistency.Linearizable, stop);
        await node.UpToDateAsync(stop);
        return null;
    }

    // A node that detects corruption stops, so only the alarm can report it here.
    private async ValueTask<string?> FindDamageAsync(CancellationToken stop)
    {
        var status = await Store.StatusAsync(stop);
        return status.Alarms.Any(alarm => alarm.Kind == AlarmKind.Corrupt) ? "alarm activated: CORRUPT" : null;
    }

    private async ValueTask<string?> FindLearnerAsync(CancellationToken stop)
    {
        var status = await Store.StatusAsync(stop);
        return status.Role == NodeRole.Learner ? "this node is a learner without a vote" : status.MembershipNotReady;
    }

    // Reads are served from memory, so they succeed while no write does.
    private async ValueTask<string?> FindStalledDiskAsync(CancellationToken stop) =>
        await Store.StatusAsync(stop) is { IsDiskStalled: true } status ? status.Health : null;

    private static string OneLine(string message) => message.ReplaceLineEndings(" ");
}
