using Lutra.Server.Rest.Health;

namespace Lutra.Server.Tests.Support;

/// <summary>Keeps the requests for <see cref="Path"/> in progress until they are released.</summary>
internal sealed class HeldRequests
{
    public const string Path = "/readyz/held";

    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int arrived;

    public LutraServerOptions AddTo(LutraServerOptions options) => options with
    {
        Rest = options.Rest with { HealthTimeout = TimeSpan.FromHours(1), ReadinessChecks = [new ReadinessCheck("held", HoldAsync)] },
    };

    public Task ArrivedAsync(int requests) => Poll.UntilAsync(() => Volatile.Read(ref arrived) >= requests);

    public void Release() => released.SetResult();

    private async ValueTask<string?> HoldAsync(CancellationToken stop)
    {
        Interlocked.Increment(ref arrived);
        await released.Task.WaitAsync(stop);
        return null;
    }
}
