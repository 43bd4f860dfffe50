using Lutra.Recipes.Failures;

namespace Lutra.Settings.Rollouts;

/// <summary>Keeps a replica's report in a leased key. It writes in the background, so that an outage never delays the program.</summary>
internal sealed class Registration(RolloutStore store) : IAsyncDisposable
{
    private readonly PeriodicTimer timer = new(RolloutStore.RetryDelay);
    private readonly CancellationTokenSource ending = new();
    private readonly SemaphoreSlim writing = new(1);
    private readonly Attempts attempts = new FailureReporter(
        ClientFailures.Of(store.Client), "The replica is not registered for now.", "The replica is registered.").Track();

    private Task keeping = Task.CompletedTask;
    private HeldLease? lease;
    private ReplicaReport? written;

    /// <summary>Unique, unlike the name: containers can share a host name and a process id.</summary>
    public string Id { get; } = $"{Guid.NewGuid():N}";

    public ReplicaReport Report { get; set; } = new($"{Environment.MachineName}:{Environment.ProcessId}", ReplicaReport.Starting, 0, 0);

    /// <summary>It is asked at every write, because a program can become steady while the replica waits for the lock.</summary>
    public Func<bool> IsSteady { get; init; } = static () => true;

    /// <summary>If set, it is recorded in place of the report at the end.</summary>
    public DownReplica? Down { get; set; }

    private string Key => $"{store.ReplicasPrefix}{Id}";

    public Task<List<ReplicaReport>> ReadOthersAsync(CancellationToken cancellationToken) =>
        store.ReadReplicasAsync(exceptKey: Key, cancellationToken);

    /// <exception cref="LutraException">The rollout's keys cannot be read, or the permission to write them is missing.</exception>
    public async Task RegisterAsync(CancellationToken cancellationToken)
    {
        var isReadable = false;
        try
        {
            await store.ReadAsync(cancellationToken).ConfigureAwait(false);
            isReadable = true;
            await PublishAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            throw store.ExplainDenial(denied);
        }
        catch (LutraException failure) when (isReadable)
        {
            // A store that is full or read-only can still give a program its settings.
            attempts.Failed(failure);
        }
    }

    public void KeepPublishing() => keeping = KeepAsync();

    /// <summary>Writes the report now, if it has changed.</summary>
    public async Task PublishAsync(CancellationToken cancellationToken)
    {
        await writing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await WriteAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            writing.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        attempts.Dispose();
        await ending.CancelAsync().ConfigureAwait(false);
        await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // If the record cannot be written, the report stands in for it until it expires.
        if (lease is not null && (Down is null || await store.TryRecordDownAsync(Down).ConfigureAwait(false)))
            await RolloutStore.ReleaseAsync(lease).ConfigureAwait(false);
        writing.Dispose();
        timer.Dispose();
        ending.Dispose();
    }

    // A write that fails is repeated at the next tick.
    private async Task KeepAsync()
    {
        while (await timer.WaitForNextTickAsync(ending.Token).ConfigureAwait(false))
        {
            try
            {
                await PublishAsync(ending.Token).ConfigureAwait(false);
                attempts.Succeeded();
            }
            catch (Exception failure)
            {
                attempts.Failed(failure);
            }
        }
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        // A lost lease is left to expire: revoking it would make the replica look dead until its key has moved to the new one.
        if (lease is null || lease.Lost.IsCancellationRequested)
            (lease, written) = (await HeldLease.GrantAsync(store.Client, RolloutStore.Hold, cancellationToken).ConfigureAwait(false), null);
        var report = Report with { Steady = IsSteady() };
        if (report == written)
            return;
        written = null;
        await store.Client.PutAsync(Do.PutJson(Key, report, RolloutJson.Default.ReplicaReport, lease.Id), default, cancellationToken)
            .ConfigureAwait(false);
        written = report;
    }
}
