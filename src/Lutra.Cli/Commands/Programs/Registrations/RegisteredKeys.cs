using Lutra.Cli.Output;
using Lutra.Recipes.Failures;

namespace Lutra.Cli.Commands.Programs.Registrations;

/// <summary>Keeps leased keys in the store while they are wanted. It works in the background, so that an outage delays nothing.</summary>
internal sealed class RegisteredKeys(ILutraClient client, IReadOnlyDictionary<string, string> keys) : IAsyncDisposable
{
    private const int TtlSeconds = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private readonly Attempts attempts = new FailureReporter(
        ClientFailures.Of(client), "The registration cannot be updated for now.", "The registration is up to date again.").Track();

    // Each phase cancels and awaits the one before it, so only one uses the fields below.
    private CancellationTokenSource ending = new();
    private Task phase = Task.CompletedTask;

    // 0 while there is none. Only revoking it removes keys, which spares those that a successor has taken over.
    private long lease;

    public void SetWanted(bool isWanted)
    {
        var (previous, previousEnding) = (phase, ending);
        ending = new CancellationTokenSource();
        phase = RunPhaseAsync(previous, previousEnding, isWanted, ending.Token);
    }

    /// <summary>Tries for a few seconds. Returns whether there was something to remove, and it is gone.</summary>
    public async Task<bool> LeaveAsync()
    {
        await EndAsync(phase, ending);
        if (lease == 0)
            return false;
        using var timeout = new CancellationTokenSource(LeaveTimeout);
        await RepeatAsync(RemoveAsync, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lease != 0)
            ErrorOutput.Note("The registration could not be removed, and is left to expire.");
        return lease == 0;
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync(phase, ending);
        ending.Dispose();
        attempts.Dispose();
    }

    private static async Task EndAsync(Task phase, CancellationTokenSource ending)
    {
        await ending.CancelAsync();
        await phase.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunPhaseAsync(Task previous, CancellationTokenSource previousEnding, bool isWanted, CancellationToken ended)
    {
        using (previousEnding)
            await EndAsync(previous, previousEnding);
        if (!isWanted)
        {
            await RepeatAsync(RemoveAsync, ended);
            return;
        }

        // A new program takes the keys over. Later it only restores them, so that two programs do not fight over one.
        await RepeatAsync(token => WriteAsync(onlyMissing: false, token), ended);
        while (true)
        {
            await Task.Delay(Interval, ended);
            await RepeatAsync(token => WriteAsync(onlyMissing: true, token), ended);
        }
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await step(cancellationToken);
                attempts.Succeeded();
                return;
            }
            catch (LutraException failure)
            {
                attempts.Failed(failure);
                await Task.Delay(Interval, cancellationToken);
            }
        }
    }

    private async Task WriteAsync(bool onlyMissing, CancellationToken cancellationToken)
    {
        if (lease != 0)
            await UnlessEndedAsync(client.KeepAliveAsync(lease, cancellationToken).AsTask());
        if (lease == 0)
            lease = (await client.GrantLeaseAsync(TtlSeconds, cancellationToken: cancellationToken)).Lease;
        foreach (var (key, value) in keys)
        {
            if (!onlyMissing || await client.GetAsync(key, cancellationToken: cancellationToken) is null)
                await client.PutAsync(Do.Put(key, value, lease), default, cancellationToken);
        }
    }

    private async Task RemoveAsync(CancellationToken cancellationToken)
    {
        if (lease != 0)
            await UnlessEndedAsync(client.RevokeLeaseAsync(lease, cancellationToken).AsTask());
        lease = 0;
    }

    private async Task UnlessEndedAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            lease = 0;
        }
    }
}
