using Lutra.Cli.Output;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>Keeps a replica's report in a leased key. It writes in the background, so that an outage never delays the program.</summary>
internal sealed class Registration(RolloutStore store) : IAsyncDisposable
{
    private readonly PeriodicTimer timer = new(RolloutStore.RetryDelay);
    private readonly CancellationTokenSource ending = new();
    private Task keeping = Task.CompletedTask;
    private HeldLease? lease;
    private ReplicaReport? written;

    /// <summary>Unique, unlike the name: containers can share a host name and a process id.</summary>
    public string Id { get; } = $"{Guid.NewGuid():N}";

    public ReplicaReport Report { get; set; } = new($"{Environment.MachineName}:{Environment.ProcessId}", ReplicaReport.Starting, 0, 0);

    private string Key => $"{store.ReplicasPrefix}{Id}";

    public Task<List<ReplicaReport>> ReadOthersAsync(CancellationToken cancellationToken) =>
        store.ReadReplicasAsync(exceptKey: Key, cancellationToken);

    /// <exception cref="LutraException">The permission is missing.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(cancellationToken);
        }
        catch (LutraException failure) when (failure.Error != LutraError.Denied)
        {
            // A store that is full or read-only can still give a program its settings.
            ErrorOutput.Note($"The replica is not registered for now. {failure.Message}");
        }

        keeping = KeepAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lease is not null)
            await RolloutStore.ReleaseAsync(lease);
        timer.Dispose();
        ending.Dispose();
    }

    // A write that fails is repeated at the next tick.
    private async Task KeepAsync()
    {
        while (await timer.WaitForNextTickAsync(ending.Token))
            await WriteAsync(ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        // A lost lease is left to expire: revoking it would make the replica look dead until its key has moved to the new one.
        if (lease is null || lease.Lost.IsCancellationRequested)
            (lease, written) = (await HeldLease.GrantAsync(store.Client, RolloutStore.Hold, cancellationToken), null);
        var report = Report;
        if (report == written)
            return;
        written = null;
        await store.Client.PutAsync(Do.PutJson(Key, report, RolloutJson.Default.ReplicaReport, lease.Id), default, cancellationToken);
        written = report;
    }
}
