using System.Runtime.CompilerServices;
using Lutra.Node.Platform;

namespace Lutra.Node.Api.Host;

/// <summary>How far a node must have started to serve a call.</summary>
internal enum StartupStage
{
    /// <summary>Its loop runs.</summary>
    Running,

    /// <summary>It belongs to a cluster, and has applied what it knew to be committed.</summary>
    Member,

    /// <summary>It has caught up with a leader once.</summary>
    Ready,
}

/// <summary>
/// Holds the calls of the embedding program while its node starts. Remote clients do not wait here, because they can try another node.
/// </summary>
internal sealed class StartupWait(NodeLifecycle lifecycle, LutraNodeOptions options)
{
    private readonly Lock gate = new();

    // One probe for each stage, shared by all calls that wait for it.
    private readonly Dictionary<StartupStage, Task> probes = [];

    public bool HasReached(StartupStage stage) => lifecycle.Running is { } host && stage switch
    {
        StartupStage.Running => true,
        StartupStage.Member => host.Standing is not null && !host.CatchUp.IsReplaying,
        _ => host.CatchUp.IsDone,
    };

    /// <summary>Waits at most for the request timeout. Throws <see cref="LutraException"/>: unavailable, stopped.</summary>
    public async ValueTask WaitAsync(StartupStage stage, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (HasReached(stage))
            return;
        try
        {
            await ProbeOf(stage).WaitAsync(TimeSpan.FromMilliseconds(options.RequestTimeoutMillis), cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            var reason = await lifecycle.Host.Ask(static (loop, _) => loop.Replica is null ? loop.NotReady : null, cancellationToken).ConfigureAwait(false);
            throw new LutraException(
                LutraError.Unavailable, reason ?? "This node has not caught up with a leader since it started: a majority of the members may be down. Nothing was changed.");
        }

        if (lifecycle.IsEnding)
            throw lifecycle.StoppedError();
    }

    /// <summary>Runs <paramref name="call"/> after <see cref="WaitAsync"/>.</summary>
    public async IAsyncEnumerable<T> StreamAsync<T>(
        StartupStage stage, Func<CancellationToken, IAsyncEnumerable<T>> call, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await WaitAsync(stage, cancellationToken).ConfigureAwait(false);
        await foreach (var item in call(cancellationToken).ConfigureAwait(false))
            yield return item;
    }

    /// <inheritdoc cref="LutraNode.WaitUntilReadyAsync"/>
    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        while (!await TryCatchUpAsync().WaitAsync(cancellationToken).ConfigureAwait(false))
        {
            if (lifecycle.IsEnding)
                throw lifecycle.StoppedError();
            await Polling.DelayAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private Task ProbeOf(StartupStage stage)
    {
        lock (gate)
        {
            if (probes.TryGetValue(stage, out var probe) && !probe.IsCompleted)
                return probe;

            // A caller that blocks when it resumes must not hold up the others.
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            ProbeAsync(stage).ContinueWith(ended.SetFromTask, TaskScheduler.Default);
            return probes[stage] = ended.Task;
        }
    }

    private async Task ProbeAsync(StartupStage stage)
    {
        await lifecycle.StartedOrStopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!lifecycle.IsEnding && !HasReached(stage))
        {
            if (stage != StartupStage.Ready || !await TryCatchUpAsync().ConfigureAwait(false))
                await Polling.DelayAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryCatchUpAsync()
    {
        if (lifecycle.Running is not { Standing: not null } host)
            return false;
        try
        {
            await host.Reads.UpToDate().ConfigureAwait(false);
            return true;
        }
        catch (LutraException failure) when (failure.Error is LutraError.Unavailable or LutraError.Stopped)
        {
            return false;
        }
    }
}
